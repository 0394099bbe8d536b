package trust

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"slices"
)

// Tickets prove that the code of a job may have what belongs to the job. Its executors get them from their worker, with the names of the authorities
// that they know servers by. Whoever has them can't make one for another job. There is one for each key, as the job may run until another key
// proves. Both are empty if the cluster has no secret. There are no servers while it is open: executors encrypt if they have some, and other workers may not
// be able to yet.
func (p *Credentials) Tickets(job string) (tickets, servers []string) {
	if p == nil {
		return nil, nil
	}
	secret := p.secret()
	for _, k := range secret.keys {
		tickets = append(tickets, base64.RawURLEncoding.EncodeToString(k.ticket(job)))
	}
	if p.plain != nil {
		return tickets, nil
	}
	return tickets, secret.servers()
}

func (k *key) ticket(job string) []byte {
	mac := hmac.New(sha256.New, k.tickets)
	mac.Write([]byte("job " + job)) // it never fails
	return mac.Sum(nil)
}

// Admits reports whether one of the tickets is that of a job.
func (p *Credentials) Admits(job string, tickets []string) bool {
	if p == nil {
		return false
	}
	keys := p.secret().keys
	return slices.ContainsFunc(tickets[:min(len(tickets), maxTickets)], func(ticket string) bool {
		sum, err := base64.RawURLEncoding.DecodeString(ticket)
		return err == nil && slices.ContainsFunc(keys, func(k *key) bool { return hmac.Equal(sum, k.ticket(job)) })
	})
}

// maxTickets limits how many tickets of a request are checked. A secret has up to three keys.
const maxTickets = 8
