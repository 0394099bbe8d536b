package api

import (
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// codec encodes the messages of clients. They run in users' processes, which may have replaced gRPC's global codec
// with one that knows only their own messages.
type codec struct{}

// Name is empty, so that requests have gRPC's default content type.
func (codec) Name() string { return "" }

func (codec) Marshal(v any) (mem.BufferSlice, error) {
	message, pool := v.(proto.Message), mem.DefaultBufferPool()
	size := proto.Size(message)
	options := proto.MarshalOptions{UseCachedSize: true}
	if mem.IsBelowBufferPoolingThreshold(size) {
		data, err := options.Marshal(message)
		return mem.BufferSlice{mem.SliceBuffer(data)}, err
	}
	data, err := options.MarshalAppend((*pool.Get(size))[:0], message)
	return mem.BufferSlice{mem.NewBuffer(&data, pool)}, err
}

func (codec) Unmarshal(data mem.BufferSlice, v any) error {
	whole := data.MaterializeToBuffer(mem.DefaultBufferPool())
	defer whole.Free()
	return proto.Unmarshal(whole.ReadOnlyData(), v.(proto.Message))
}
