package master

import (
	"context"
	"path"
	"slices"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
)

// mutatingMethods are the calls with which users change something.
var mutatingMethods = []string{
	api.Cluster_Submit_FullMethodName, api.Cluster_CancelJob_FullMethodName, api.Cluster_DrainWorker_FullMethodName, api.Cluster_AddMaster_FullMethodName,
	api.Cluster_RemoveMaster_FullMethodName, api.Cluster_AddToken_FullMethodName, api.Cluster_RevokeToken_FullMethodName, api.Cluster_Restore_FullMethodName,
	api.Cluster_SetQuota_FullMethodName,
}

// counting returns an option for a server that counts what users have changed.
func (m *metrics) counting() grpc.ServerOption {
	return grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		reply, err := handle(ctx, request)
		if err == nil && slices.Contains(mutatingMethods, call.FullMethod) {
			who := api.Caller(ctx)
			if who.Role == trust.Anyone {
				who.Name = ""
			}
			m.requests.WithLabelValues(path.Base(call.FullMethod), who.Name).Inc()
		}
		return reply, err
	})
}
