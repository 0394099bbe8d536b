package object

import (
	"fletch/engine/plan"
	"fletch/storage"
)

// NewOutput returns the output dir/out in a client's bucket. It uploads the files that have more than inline bytes.
func NewOutput(c Client, job, token string, loc plan.Location, inline int64) storage.StoreOutput {
	return &output{client: c, name: name{scheme: "bucket", key: "dir/out"}, jobID: job, loc: loc, token: token, inline: inline}
}

// AheadUsed returns how much all files have read ahead.
func AheadUsed() int64 { return ahead.used.Load() }

// PartName returns the name of an attempt's part.
var PartName = partName

// InlineBytes is the size of the largest part that needs no upload.
const InlineBytes = inlineBytes

// Own lets an output be that of the process which has reserved it for itself.
func Own(o storage.StoreOutput) {
	o.(*output).sole.Store(true)
	o.(*output).unpublished.Store(true)
}
