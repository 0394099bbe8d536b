package trust

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
)

// Tickets returns the tickets that authorize a job's executors to read that job's data, and the names of the authorities by which they verify
// servers. A ticket can't be turned into one for another job. There is one for each key, because the job may outlast a rotation. Both lists are empty
// if the cluster has no secret. servers is empty while plaintext is allowed: it makes executors encrypt, which other workers may not support yet.
func (c *Credentials) Tickets(job string) (tickets, servers []string) {
	if c == nil {
		return nil, nil
	}
	secret := c.secret()
	for _, k := range secret.keys {
		tickets = append(tickets, base64.RawURLEncoding.EncodeToString(mac(k.tickets, "job "+job)))
	}
	if c.fallback != nil {
		return tickets, nil
	}
	return tickets, secret.servers()
}

// mac authenticates a text.
func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text)) // it never fails
	return h.Sum(nil)
}

// VerifyTickets reports whether one of the tickets is that of a job.
func (c *Credentials) VerifyTickets(job string, tickets []string) bool {
	if c == nil {
		return false
	}
	keys := c.secret().keys
	return slices.ContainsFunc(tickets[:min(len(tickets), maxTickets)], func(ticket string) bool {
		sum, err := base64.RawURLEncoding.DecodeString(ticket)
		return err == nil && slices.ContainsFunc(keys, func(k *key) bool { return hmac.Equal(sum, mac(k.tickets, "job "+job)) })
	})
}

// maxTickets limits how many tickets of a request are checked. A secret has up to three keys.
const maxTickets = 8
