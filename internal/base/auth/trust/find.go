package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strings"
)

// ForCommand returns the credentials of a command. path names the file with the cluster's secret or the user's token. If it is empty, the user's
// default secret is used and plaintext is allowed. If there is no secret at all, the credentials are nil.
func ForCommand(path string) (*Credentials, error) {
	who := Identity{Owner, "unknown"}
	if u, err := user.Current(); err == nil {
		who.Name = strings.ToValidUTF8(u.Username, "?")
	}
	if path != "" {
		text, err := readPrivate(path)
		if err != nil {
			return nil, err
		}
		if token, ok := ParseToken(string(text)); ok {
			creds := Anonymous(token.server)
			creds.token = token.Text()
			return creds, nil
		}
		if strings.Contains(string(text), tokenPrefix) {
			return nil, fmt.Errorf("the token in %s is incomplete or damaged: the file must have the line that fletch token create has printed, and nothing else", path)
		}
		source, err := Open(path, nil)
		if err != nil {
			return nil, err
		}
		if source.Secret().ca.role == Worker { // the masters would show it a cluster without jobs and workers
			return nil, fmt.Errorf("%s has a worker's certificate, so %w", path, ErrWorkerOnly)
		}
		return NewCredentials(who, source.Secret), nil
	}
	own, err := OwnPath()
	if err != nil {
		return nil, nil //nolint:nilerr // a user without a home has no secret either
	}
	if _, err := os.Stat(own); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	source, err := Open(own, nil)
	if err != nil {
		return nil, err
	}
	creds := NewCredentials(who, source.Secret).AllowPlaintext()
	creds.implicit = true
	return creds, nil
}

// ForDaemon returns the credentials of a master or worker. path names the file with the cluster's secret. If it is empty, a daemon that is not
// reachable from other machines uses its user's default secret, and one that is gets nil, which requires insecure. warn is called when the file has
// changed and can't be read. Only a worker's file may be a worker credential.
func ForDaemon(role Role, name, path string, reachable, insecure bool, warn func(error)) (*Credentials, error) {
	var source *Source
	var err error
	switch {
	case path != "":
		source, err = openAs(role, path, warn)
	case reachable:
		return nil, nil // serve.Listen wants insecure for that
	default:
		source, err = Own(warn)
	}
	if err != nil {
		return nil, err
	}
	creds := NewCredentials(Identity{role, name}, source.Secret)
	creds.implicit = path == ""
	if insecure {
		creds.AllowPlaintext()
	}
	return creds, nil
}
