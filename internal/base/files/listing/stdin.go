package listing

import (
	"fletch/fault"
	"fletch/internal/base/files/provider"
)

func listStdin() (listing, error) {
	f := provider.StdinOf(provider.StdinName)
	if f == nil {
		return listing{}, fault.Permanentf("the input - is standard input, which only a job that runs in one process can read: name a file (if it is named -, write ./-)")
	}
	info, err := f.Stat()
	if err != nil {
		return listing{}, ListError(err)
	}
	listed := localFile("", info, "", false)
	listed.Name = provider.StdinName
	return listing{files: []File{listed}}, nil
}
