package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/tap"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
)

// callers lists the roles that may call each method. Owner and Anyone may make all calls. Handlers check what depends on the request, such as the owner of a job.
var callers = map[string][]trust.Role{
	Cluster_Status_FullMethodName:        {trust.Reader, trust.Submitter, trust.Admin, trust.Master, trust.Worker},
	Cluster_Ping_FullMethodName:          {trust.Reader, trust.Submitter, trust.Admin, trust.Master, trust.Worker},
	Cluster_HavePlugin_FullMethodName:    {trust.Submitter, trust.Admin, trust.Master, trust.Worker},
	Cluster_PutPlugin_FullMethodName:     {trust.Submitter, trust.Admin},
	Cluster_GetPlugin_FullMethodName:     {trust.Master, trust.Worker},
	Cluster_StorePlugin_FullMethodName:   {trust.Master},
	Cluster_RemovePlugins_FullMethodName: {trust.Master},
	Cluster_Submit_FullMethodName:        {trust.Submitter, trust.Admin},
	Cluster_ListJobs_FullMethodName:      {trust.Reader, trust.Submitter, trust.Admin, trust.Worker},
	Cluster_GetJob_FullMethodName:        {trust.Reader, trust.Submitter, trust.Admin},
	Cluster_WatchJob_FullMethodName:      {trust.Reader, trust.Submitter, trust.Admin},
	Cluster_CancelJob_FullMethodName:     {trust.Submitter, trust.Admin},
	Cluster_ExplainJob_FullMethodName:    {trust.Reader, trust.Submitter, trust.Admin},
	Cluster_JobLogs_FullMethodName:       {trust.Reader, trust.Submitter, trust.Admin, trust.Master},
	Cluster_JobJournal_FullMethodName:    {trust.Reader, trust.Submitter, trust.Admin, trust.Master},
	Cluster_DrainWorker_FullMethodName:   {trust.Admin},
	Cluster_AddMaster_FullMethodName:     {trust.Admin, trust.Master}, // a master that joins, with a certificate of an external CA
	Cluster_RemoveMaster_FullMethodName:  {trust.Admin},
	Cluster_Audit_FullMethodName:         {trust.Admin},
	Cluster_AddToken_FullMethodName:      {trust.Admin},
	Cluster_RevokeToken_FullMethodName:   {trust.Admin},
	Cluster_ListTokens_FullMethodName:    {trust.Admin},
	Cluster_SetQuota_FullMethodName:      {trust.Admin},
	Cluster_Backup_FullMethodName:        {trust.Admin},
	Cluster_Restore_FullMethodName:       {trust.Admin},
	Workers_Connect_FullMethodName:       {trust.Worker},
}

// As returns a context for a call that did not arrive through gRPC, or an error if the caller may not make it.
func As(ctx context.Context, who trust.Identity, method string) (context.Context, error) {
	return context.WithValue(ctx, callerKey{}, who), permit(who, method)
}

// permit returns an error unless the identity may call the method.
func permit(who trust.Identity, method string) error {
	if who.Role == trust.Owner || who.Role == trust.Anyone || slices.Contains(callers[method], who.Role) {
		return nil
	}
	if who.Role == "" {
		return ErrUnproven
	}
	remedy := ""
	if slices.Contains(callers[method], trust.Submitter) {
		remedy = ": use a token with the role submit"
	} else if slices.Contains(callers[method], trust.Admin) {
		remedy = ": use a token with the role admin"
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("%s has the role %s, which may not do that%s", cmp.Or(who.Name, "the caller"), who.Role, remedy))
}

// ErrUnproven means that the caller is not authenticated.
var ErrUnproven = fault.WithClass(fault.Permanent, fmt.Errorf("this cluster wants to know who you are: name the file with its secret or your token "+
	"with --secret or FLETCH_SECRET; whoever runs the cluster can give you a token (fletch token create)"))

type callerKey struct{}

// Caller returns the caller's identity from the context of a call.
func Caller(ctx context.Context) trust.Identity {
	if who, ok := ctx.Value(callerKey{}).(trust.Identity); ok {
		return who
	}
	return infoIn(ctx).peer
}

// infoIn returns what is known of a call's connection, or the zero value.
func infoIn(ctx context.Context) (info authInfo) {
	if p, ok := peer.FromContext(ctx); ok {
		info, _ = p.AuthInfo.(authInfo)
	}
	return info
}

// MemberOptions returns options for a server whose callers are authenticated by their connections.
func MemberOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.Creds(credentials{}),
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if err := permit(Caller(ctx), call.FullMethod); err != nil {
				return nil, err
			}
			return handle(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(server any, stream grpc.ServerStream, call *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			if err := permit(Caller(stream.Context()), call.FullMethod); err != nil {
				return err
			}
			return handle(server, stream)
		}),
	}
}

// TokenOptions returns options for a server whose callers send a token with each call. identify authenticates the headers of a call. A call
// that is refused costs no more than its headers.
func TokenOptions(identify func(ctx context.Context) (trust.Identity, error)) []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.Creds(credentials{}),
		grpc.InTapHandle(func(ctx context.Context, call *tap.Info) (context.Context, error) {
			who, err := identify(ctx)
			if markAuthenticated := infoIn(ctx).markAuthenticated; err == nil && who.Role != "" && markAuthenticated != nil {
				markAuthenticated()
			}
			if err == nil {
				err = permit(who, call.FullMethodName)
			}
			return context.WithValue(ctx, callerKey{}, who), Status(err)
		}),
	}
}
