package master

import (
	"sync"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
)

// sharedMessage encodes the latest list of producers once for all workers. They get it at the same moment, and a copy for each of a thousand
// would take gigabytes.
type sharedMessage struct {
	mu struct {
		sync.Mutex
		list    *api.ProducersOrder
		encoded *grpc.PreparedMsg
	}
}

// send sends any message to a worker.
func (s *sharedMessage) send(stream api.Workers_ConnectServer, m *api.MasterMessage) error {
	if m.GetProducers() == nil {
		return stream.Send(m)
	}
	encoded, err := s.encode(stream, m)
	if err != nil {
		return err
	}
	return stream.SendMsg(encoded)
}

func (s *sharedMessage) encode(stream grpc.ServerStream, m *api.MasterMessage) (*grpc.PreparedMsg, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mu.list != m.GetProducers() {
		encoded := &grpc.PreparedMsg{}
		if err := encoded.Encode(stream, m); err != nil {
			return nil, err
		}
		s.mu.list, s.mu.encoded = m.GetProducers(), encoded
	}
	return s.mu.encoded, nil
}
