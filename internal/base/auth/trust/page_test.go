package trust

import (
	"strings"
	"testing"
	"time"
)

func TestPageKey(t *testing.T) {
	creds := func() *Credentials {
		secret, err := New()
		if err != nil {
			t.Fatal(err)
		}
		return NewCredentials(Identity{Role: Master, Name: "m1"}, func() *Secret { return secret })
	}
	own, other := creds(), creds()
	now := time.Now()
	key := own.PageKey(Identity{Role: Owner, Name: "ann@home"}, now.Add(time.Hour))
	if who, ok := own.VerifyPageKey(key, now); !ok || who != (Identity{Role: Owner, Name: "ann@home"}) {
		t.Errorf("%q opens the page for %v, %t", key, who, ok)
	}
	parts := strings.Split(key, ".")
	for what, wrong := range map[string]string{
		"another cluster's":  other.PageKey(Identity{Role: Owner, Name: "ann"}, now.Add(time.Hour)),
		"an ended one":       own.PageKey(Identity{Role: Owner, Name: "ann"}, now.Add(-time.Second)),
		"another name":       parts[0] + "." + parts[1] + "." + strings.ToUpper(parts[2]) + "." + parts[3],
		"another role":       parts[0] + "." + string(Admin) + "." + parts[2] + "." + parts[3],
		"another time":       strings.Replace(key, pagePrefix, pagePrefix+"9", 1),
		"without a proof":    strings.Join(parts[:3], ".") + ".",
		"a ticket for a job": strings.Join([]string{parts[0], parts[1], parts[2], first(own.Tickets("x"))}, "."),
		"nothing":            "",
	} {
		if who, ok := own.VerifyPageKey(wrong, now); ok {
			t.Errorf("%s opens the page for %v", what, who)
		}
	}
	if (*Credentials)(nil).PageKey(Identity{Role: Owner, Name: "ann"}, now) != "" || Anonymous("x").PageKey(Identity{Role: Owner, Name: "ann"}, now) != "" {
		t.Error("somebody without a secret makes keys")
	}
}

func first(tickets, _ []string) string { return tickets[0] }
