package local

import "fletch/internal/text/spelling"

// misspelt returns the environment variables that look like misspelt settings of a standalone program. Other variables may be meant for the
// command fletch.
func misspelt(environ []string) []spelling.Stray {
	own := []string{RunsEnv}
	for i := range Settings {
		own = append(own, Settings[i].Env)
	}
	return spelling.Strays(environ, own)
}
