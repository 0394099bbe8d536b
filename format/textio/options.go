package textio

import "fletch/format/source"

// Option configures how ReadWith and ReadLinesWith read files. The format has only the options of package source.
type Option = source.OptionOf[options]

type options struct{}
