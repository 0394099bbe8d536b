package plan

import "strings"

// Part is a finished file of a sink that is not published yet.
type Part struct {
	Sink      int    `json:"sink"`      // node
	Partition int    `json:"partition"` // within its stage: the partition, or the task of a source stage
	Name      string `json:"name"`      // of the attempt's file
	Rows      int64  `json:"rows"`
	Bytes     int64  `json:"bytes"`
	CRC32C    uint32 `json:"crc32c"`
	// Files is the number of files if the part is a list of them: see Location.Lists. Such a list may have none.
	Files int `json:"files,omitempty"`

	// Receipt is what a connector has returned for the attempt's records. One part of the attempt has it, and that part may have no rows.
	Receipt string `json:"receipt,omitempty"`
}

// MaxFiles is how many files a part may have. The limit exists because each file has to be synced.
const MaxFiles = 10_000

// ListMark ends the name of a part that is a list of files. It is not allowed in other names.
const ListMark = "="

// Count returns the number of output files in the part.
func (p *Part) Count() int {
	if strings.HasSuffix(p.Name, ListMark) {
		return p.Files
	}
	return 1
}
