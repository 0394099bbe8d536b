package object

import (
	"cmp"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// NewOutput returns the output dir/out in a client's bucket. It uploads the files that have more than inline bytes. It sends independent
// requests one after the other, in the order of the code or in reverse.
func NewOutput(c Client, job, token string, loc plan.Location, inline int64, reversed bool) publish.StoreOutput {
	inOrder := func(requests ...func() error) error {
		errs := make([]error, len(requests))
		for i := range requests {
			if reversed {
				i = len(requests) - 1 - i
			}
			errs[i] = requests[i]()
		}
		return cmp.Or(errs...)
	}
	return &output{client: c, name: name{scheme: "bucket", key: "dir/out"}, jobID: job, loc: loc, token: token, inline: inline, together: inOrder}
}

// AheadUsed returns how much all files have read ahead.
func AheadUsed() int64 { return ahead.used.Load() }

// PartName returns the name of an attempt's part.
var PartName = partName

// InlineBytes is the size of the largest part that needs no upload.
const InlineBytes = inlineBytes

// Own lets an output continue where another one is, which has reserved it for its own process.
func Own(o, reserver publish.StoreOutput) {
	o.(*output).sole.Store(true)
	o.(*output).unpublished.Store(true)
	for key, content := range reserver.(*output).seen.Range {
		o.(*output).seen.Store(key, content)
	}
}

// NewPager returns a client that requests pages ahead.
func NewPager(c Client) Client { return &pager{Client: c} }

// Evict does what follows the expiry of a job's lease.
func Evict(o publish.StoreOutput, job string) error { return o.(*output).Evict(job) }

// Probed returns the client for a third party's store after its probe.
func Probed(c Client, ignoresConditions bool) Client {
	probed := withProbe(c).(*compatible)
	probed.probed = true
	probed.ignores.Store(ignoresConditions)
	return probed
}
