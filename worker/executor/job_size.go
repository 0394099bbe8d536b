package executor

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
)

// maxListingBytes leaves room in a command for the job's graph, plan and arguments.
const maxListingBytes = api.MaxCommandBytes - 1<<20

// checkSize returns an error if a listing is too large for the masters' log. The leader checks the other limits of docs/guide/operate.md.
func checkSize(listing *api.Listing) error {
	if bytes := proto.Size(listing); bytes > maxListingBytes {
		return fmt.Errorf("the list of the job's input files is too large: it takes %d MiB, and the limit is %d: "+
			"read fewer, larger files, or run the job on one part of the input at a time", bytes>>20, maxListingBytes>>20)
	}
	return nil
}
