package trust

import (
	"bytes"
	"errors"
	"testing"
)

func TestSeal(t *testing.T) {
	secret, value := newSecret(t), []byte("KEY=a value")
	c := NewCredentials(Identity{Role: Master}, func() *Secret { return secret })
	first, err := c.Seal("job", value)
	if err != nil || bytes.Contains(first[0], value[4:]) {
		t.Fatalf("%q, %v", first, err)
	}
	if _, _, err := c.Unseal("another job", first); err == nil {
		t.Error("another job gets the secrets")
	}
	sealed := first
	for step, want := range []bool{false, true, true} {
		if secret, _, err = secret.Rotated(); err != nil {
			t.Fatal(err)
		}
		have, current, err := c.Unseal("job", sealed)
		if !bytes.Equal(have, value) || current != want || err != nil {
			t.Fatalf("after step %d: %q, current %t, %v", step+1, have, current, err)
		}
		if !current {
			if sealed, err = c.Seal("job", have); err != nil {
				t.Fatal(err)
			}
		}
	}
	if _, _, err := c.Unseal("job", first); err == nil {
		t.Error("the new key opens what the old one has sealed")
	}
	for _, open := range []*Credentials{nil, c.AllowPlaintext()} {
		if _, err := open.Seal("job", value); !errors.Is(err, ErrOpen) {
			t.Errorf("an open cluster seals: %v", err)
		}
		if _, _, err := open.Unseal("job", sealed); !errors.Is(err, ErrOpen) {
			t.Errorf("an open cluster unseals: %v", err)
		}
	}
}
