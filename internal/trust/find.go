package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strings"
)

// ForCommand returns who this user is for a cluster. path names the file with the cluster's secret or the user's token. If it is empty, the user's own one counts, and a
// cluster without encryption is accepted. Without any secret, the user is nobody in particular.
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
			return Guest(token.server).with(token), nil
		}
		if strings.Contains(string(text), tokenPrefix) {
			return nil, fmt.Errorf("the token in %s is incomplete or damaged: the file must have the line that fletch token create has printed, and nothing else", path)
		}
		source, err := Open(path, nil)
		if err != nil {
			return nil, err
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
	creds := NewCredentials(who, source.Secret).Mixed()
	creds.unnamed = true
	return creds, nil
}

// ForDaemon returns who a master or worker is. path names the file with the cluster's secret. If it is empty, a process that only this machine
// reaches has the secret of its user, and others are open to everybody: insecure has to permit that. complain is told when a file that has changed can't
// be read.
func ForDaemon(role Role, name, path string, reachable, insecure bool, complain func(error)) (*Credentials, error) {
	var source *Source
	var err error
	switch {
	case path != "":
		source, err = Open(path, complain)
	case reachable:
		return nil, nil // serve.Listen wants insecure for that
	default:
		source, err = Own(complain)
	}
	if err != nil {
		return nil, err
	}
	creds := NewCredentials(Identity{role, name}, source.Secret)
	creds.unnamed = path == ""
	if insecure {
		creds.Mixed()
	}
	return creds, nil
}
