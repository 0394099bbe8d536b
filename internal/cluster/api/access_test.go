package api_test

import (
	"context"
	"net"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/serve"
)

// access says which roles may make each call that masters serve, beside owner. A new call needs a line here.
const access = `
AddMaster      admin master
AddToken       admin
Audit          admin
Backup         admin
CancelJob      submit admin
Connect        worker
DrainWorker    admin
ExplainJob     read submit admin
GetJob         read submit admin
GetPlugin      master worker
HavePlugin     submit admin master worker
JobJournal     read submit admin master
JobLogs        read submit admin master
ListJobs       read submit admin worker
ListTokens     admin
Ping           read submit admin master worker
PutPlugin      submit admin
RemoveMaster   admin
RemovePlugins  master
Restore        admin
RevokeToken    admin
SetQuota       admin
Status         read submit admin master worker
StorePlugin    master
Submit         submit admin
WatchJob       read submit admin
`

// TestAccess makes each call in each role, as somebody with a certificate, and as somebody with a token.
func TestAccess(t *testing.T) {
	secret, err := trust.New()
	if err != nil {
		t.Fatal(err)
	}
	has := func() *trust.Secret { return secret }
	l, err := serve.Listen("127.0.0.1:0", false)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	mux := serve.NewMux(l, trust.NewCredentials(trust.Identity{Role: trust.Master, Name: "m1"}, has))
	var servers errgroup.Group
	servers.Go(func() error { return mux.Run(ctx) })
	tokenRole := trust.Role("")
	for listener, options := range map[net.Listener][]grpc.ServerOption{
		mux.GRPC(): api.MemberOptions(),
		mux.UnauthenticatedGRPC(): api.TokenOptions(func(context.Context) (trust.Identity, error) {
			return trust.Identity{Role: tokenRole, Name: "ann"}, nil
		}),
	} {
		server := grpc.NewServer(append(api.ServerOptions(), options...)...)
		api.RegisterClusterServer(server, api.UnimplementedClusterServer{})
		api.RegisterWorkersServer(server, api.UnimplementedWorkersServer{})
		servers.Go(func() error { return serve.GRPC(ctx, listener, server) })
	}
	t.Cleanup(func() {
		stop()
		if err := servers.Wait(); err != nil {
			t.Error(err)
		}
	})

	may := map[string][]string{}
	for line := range strings.Lines(strings.TrimSpace(access)) {
		words := strings.Fields(line)
		may[words[0]] = words[1:]
	}
	for _, role := range []trust.Role{"", trust.Reader, trust.Submitter, trust.Admin, trust.Master, trust.Worker, trust.Owner} {
		for _, certified := range []bool{true, false} {
			creds := trust.NewCredentials(trust.Identity{Role: role, Name: "ann"}, has)
			if tokenRole = role; !certified {
				creds = trust.Anonymous(secret.ServerName())
			}
			conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(), api.DialOptions(creds)...)
			if err != nil {
				t.Fatal(err)
			}
			for _, service := range []grpc.ServiceDesc{api.Cluster_ServiceDesc, api.Workers_ServiceDesc} {
				for _, call := range calls(service) {
					roles, listed := may[call]
					if !listed {
						t.Fatalf("who may call %s? Add it to access, and to package api", call)
					}
					err := invoke(t.Context(), conn, "/"+service.ServiceName+"/"+call)
					allowed := err != nil && strings.HasSuffix(err.Error(), "method "+call+" not implemented")
					if want := role == trust.Owner || slices.Contains(roles, string(role)); allowed != want {
						t.Errorf("%q calls %s, certified %v: %v, want it allowed: %v", role, call, certified, err, want)
					}
				}
			}
			if err := conn.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestOnlyMastersAreAsked calls a worker, which must not get the token.
func TestOnlyMastersAreAsked(t *testing.T) {
	secret, err := trust.New()
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	got := make(chan int, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			got <- -1
			return
		}
		defer conn.Close()
		worker, err := trust.NewCredentials(trust.Identity{Role: trust.Worker, Name: "w1"}, func() *trust.Secret { return secret }).Server(t.Context(), conn)
		n := 0
		if err == nil {
			n, _ = worker.Read(make([]byte, 100)) // the connection ends
		}
		got <- n
	}()
	conn, err := grpc.NewClient("passthrough:///"+l.Addr().String(), api.DialOptions(trust.Anonymous(secret.ServerName()))...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := api.NewClusterClient(conn).Ping(t.Context(), &api.PingRequest{}); err == nil || !strings.Contains(err.Error(), "worker w1 is no master") {
		t.Errorf("a worker is asked: %v", err)
	}
	if n := <-got; n != 0 {
		t.Errorf("the worker has received %d bytes", n)
	}
}

func calls(service grpc.ServiceDesc) (names []string) {
	for _, m := range service.Methods {
		names = append(names, m.MethodName)
	}
	for _, s := range service.Streams {
		names = append(names, s.StreamName)
	}
	return names
}

// invoke makes a call of any kind, with an empty request.
func invoke(ctx context.Context, conn *grpc.ClientConn, method string) error {
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	if err := stream.SendMsg(&emptypb.Empty{}); err != nil {
		return stream.RecvMsg(&emptypb.Empty{})
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	return stream.RecvMsg(&emptypb.Empty{})
}
