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
	if who, ok := own.VerifyPageKey(key, "", now); !ok || who != (Identity{Role: Owner, Name: "ann@home"}) {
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
		if who, ok := own.VerifyPageKey(wrong, Master, now); ok {
			t.Errorf("%s opens the page for %v", what, who)
		}
	}
	if (*Credentials)(nil).PageKey(Identity{Role: Owner, Name: "ann"}, now) != "" || Anonymous("x").PageKey(Identity{Role: Owner, Name: "ann"}, now) != "" {
		t.Error("somebody without a secret makes keys")
	}
}

// TestReleasedPageKey checks that only a master may send a key of 1.8, which a worker credential can sign too.
func TestReleasedPageKey(t *testing.T) {
	const released = "fletch-page-1-4102444800.owner.YW5u.IAFs2Qm_e7WrKNO4V2BmLbQG0CZFjAvGMVE2yL1FSzk"
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	own := state + "/fletch/secret"
	if err := Create(own, mustParse(t, prefix+strings.Repeat("A", 43))); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"", own} {
		master, err := ForDaemon(Master, "m1", path, false, false, nil)
		if err != nil {
			t.Fatal(err)
		}
		if key := master.ForwardedKey(Identity{Owner, "ann"}, time.Unix(4102444800, 0)); key != released {
			t.Errorf("a leader of 1.8 would refuse %s", key)
		}
		for _, sender := range []Role{"", Worker, Submitter, Master} {
			if _, ok := master.VerifyPageKey(released, sender, time.Now()); ok != (sender == Master) {
				t.Errorf("secret %q, sender %q: valid is %t", path, sender, ok)
			}
		}
	}
}

func first(tickets, _ []string) string { return tickets[0] }
