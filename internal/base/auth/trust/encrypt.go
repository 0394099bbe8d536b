package trust

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"slices"
)

// ErrOpen means that a cluster can't protect the secrets of jobs.
var ErrOpen = errors.New("this cluster is open (insecure), so anybody who reaches it could read a job's secrets: give its masters and workers " +
	"a secret (fletch secret create) and remove insecure, or pass values that need no protection with --env")

// Encrypt returns the secrets of a job encrypted with each of the cluster's keys, because masters get a new key at different times.
func (c *Credentials) Encrypt(job string, secrets []byte) (encrypted [][]byte, err error) {
	ciphers, err := c.ciphers()
	for _, aead := range ciphers {
		encrypted = append(encrypted, aead.Seal(nil, nil, secrets, []byte(job)))
	}
	return encrypted, err
}

// Decrypt reverses Encrypt. current is false if one of the cluster's keys can't do so: then the secrets must be encrypted
// again, before the rotation removes the other keys.
func (c *Credentials) Decrypt(job string, encrypted [][]byte) (secrets []byte, current bool, err error) {
	ciphers, err := c.ciphers()
	if err != nil {
		return nil, false, err
	}
	current = true
	for _, aead := range ciphers {
		current = slices.ContainsFunc(encrypted, func(box []byte) bool {
			opened, err := aead.Open(nil, nil, box, []byte(job))
			if err == nil {
				secrets = opened
			}
			return err == nil
		}) && current
	}
	if secrets == nil {
		return nil, false, errors.New("the cluster no longer has a key that the job's secrets were encrypted with: submit the job again")
	}
	return secrets, current, nil
}

// ciphers returns the cipher for the secrets of jobs of each key.
func (c *Credentials) ciphers() (all []cipher.AEAD, err error) {
	if c.PlaintextPeer().Role == Anyone {
		return nil, ErrOpen
	}
	for _, k := range c.secret().keys {
		block, err := aes.NewCipher(k.encryption)
		if err != nil {
			return nil, err
		}
		aead, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			return nil, err
		}
		all = append(all, aead)
	}
	return all, nil
}
