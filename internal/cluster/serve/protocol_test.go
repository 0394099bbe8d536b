package serve

import (
	"io"
	"net"
	"testing"
	"testing/synctest"

	"fletch/internal/base/auth/trust"
)

// TestProtocolsByRole begins each protocol in each role, and without encryption. Its server must learn the peer's identity, and unauthenticated gRPC
// must go to the server that asks for tokens. The servers' tests say what each role may do.
func TestProtocolsByRole(t *testing.T) {
	secret, err := trust.New()
	must(t, err)
	creds := func(role trust.Role) *trust.Credentials {
		return trust.NewCredentials(trust.Identity{Role: role, Name: "ann"}, func() *trust.Secret { return secret })
	}
	servers := map[protocol]struct{ members, others func(*Mux) net.Listener }{
		raftProtocol: {(*Mux).Raft, (*Mux).Raft},
		grpcProtocol: {(*Mux).GRPC, (*Mux).UnauthenticatedGRPC},
		httpProtocol: {(*Mux).HTTP, (*Mux).HTTP},
	}
	clients := map[*trust.Credentials]trust.Role{nil: "", trust.Anonymous(secret.ServerName()): ""}
	for _, role := range []trust.Role{trust.Reader, trust.Submitter, trust.Admin, trust.Master, trust.Worker, trust.Owner} {
		clients[creds(role)] = role
	}
	synctest.Test(t, func(t *testing.T) {
		l := newMemory()
		m := NewMux(l, creds(trust.Master))
		run(t, m.Run)
		for _, prefix := range prefixes {
			want, listed := servers[prefix.is]
			if prefix.is == encrypted {
				continue
			}
			if !listed {
				t.Fatalf("who serves connections that begin with %q? Add it to this test", prefix.text)
			}
			for client, role := range clients {
				raw, err := l.dial(t.Context())
				must(t, err)
				conn, err := client.Client(t.Context(), raw)
				must(t, err)
				_, err = io.WriteString(conn, prefix.text)
				must(t, err)
				server := want.members
				if role == "" {
					server = want.others
				}
				accepted, err := server(m).Accept()
				must(t, err)
				if peer := PeerOf(accepted); peer.Role != role || peer.Encrypted != (client != nil) {
					t.Errorf("%q sends %q, and is taken for %+v", role, prefix.text, peer)
				}
				must(t, raw.Close())
				accepted.Close()
			}
		}
	})
}
