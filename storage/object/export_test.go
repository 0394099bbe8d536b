package object

// AheadUsed returns how much all files have read ahead.
func AheadUsed() int64 { return ahead.used.Load() }

// PartName returns the name of an attempt's part.
var PartName = partName

// InlineBytes is the size of the largest part that needs no upload.
const InlineBytes = inlineBytes
