package trust

import (
	"bytes"
	"errors"
	"testing"
)

func TestEncrypt(t *testing.T) {
	secret, value := newSecret(t), []byte("KEY=a value")
	c := NewCredentials(Identity{Role: Master}, func() *Secret { return secret })
	first, err := c.Encrypt("job", value)
	if err != nil || bytes.Contains(first[0], value[4:]) {
		t.Fatalf("%q, %v", first, err)
	}
	if _, _, err := c.Decrypt("another job", first); err == nil {
		t.Error("another job gets the secrets")
	}
	encrypted := first
	for step, want := range []bool{false, true, true} {
		if secret, _, err = secret.Rotated(); err != nil {
			t.Fatal(err)
		}
		have, current, err := c.Decrypt("job", encrypted)
		if !bytes.Equal(have, value) || current != want || err != nil {
			t.Fatalf("after step %d: %q, current %t, %v", step+1, have, current, err)
		}
		if !current {
			if encrypted, err = c.Encrypt("job", have); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, _, err := c.Decrypt("job", first); err == nil {
		t.Error("the new key opens what the old one has encrypted")
	}
	for _, open := range []*Credentials{nil, c.AllowPlaintext()} {
		if _, err := open.Encrypt("job", value); !errors.Is(err, ErrOpen) {
			t.Errorf("an open cluster encrypts: %v", err)
		}
		if _, _, err := open.Decrypt("job", encrypted); !errors.Is(err, ErrOpen) {
			t.Errorf("an open cluster decrypts: %v", err)
		}
	}
}
