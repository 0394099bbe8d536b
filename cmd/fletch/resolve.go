package main

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/client"
)

// randomSuffix matches what follows a job's name in its ID, even if that is abbreviated.
var randomSuffix = regexp.MustCompile(`-[0-9a-f]+$`)

// resolve returns the ID of the only job whose ID begins with id.
func resolve(id string, jobs []client.Job) (string, error) {
	var found []string
	var known []*cli.Command // to find a similar ID
	for i := range jobs {
		if strings.HasPrefix(jobs[i].ID, id) {
			found = append(found, jobs[i].ID)
		}
		known = append(known, &cli.Command{Name: jobs[i].ID})
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		const shown = 5
		return "", fmt.Errorf("%d jobs have IDs that begin with %q: %s", len(found), id, strings.Join(found[:min(shown, len(found))], ", "))
	case len(jobs) == 0:
		return "", fmt.Errorf("there is no job %q: the cluster has none yet", id)
	case randomSuffix.MatchString(id): // a job with a similar suffix is unrelated, and the user might cancel it
		return "", fmt.Errorf("there is no job %q\n\nfletch job list lists the jobs", id)
	}
	return "", fmt.Errorf("there is no job %q%s\n\nfletch job list lists the jobs", id, suggestion(cli.SuggestCommand(known, id)))
}
