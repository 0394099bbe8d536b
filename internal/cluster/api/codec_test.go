package api

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
)

// serverCodec can't encode requests.
type serverCodec struct{ encoding.CodecV2 }

func (c serverCodec) Marshal(v any) (mem.BufferSlice, error) {
	if _, ok := v.(*GetJobRequest); ok {
		return nil, errors.New("the client uses the global codec")
	}
	return c.CodecV2.Marshal(v)
}

func TestClientIgnoresGlobalCodec(t *testing.T) {
	standard := encoding.GetCodecV2("proto")
	encoding.RegisterCodecV2(serverCodec{standard})
	t.Cleanup(func() { encoding.RegisterCodecV2(standard) })
	client := connect(t, &answers{get: func(ctx context.Context, r *GetJobRequest) (*Job, error) {
		if got := metadata.ValueFromIncomingContext(ctx, "content-type")[0]; got != "application/grpc" {
			t.Errorf("the content type is %s", got)
		}
		return &Job{Id: r.GetId()}, nil
	}})
	for _, size := range []int{0, 10, 2000, ChunkBytes} {
		id := strings.Repeat("x", size)
		if job, err := client.GetJob(t.Context(), &GetJobRequest{Id: id}); err != nil || job.GetId() != id {
			t.Errorf("%d bytes came back as %d: %v", size, len(job.GetId()), err)
		}
	}
}
