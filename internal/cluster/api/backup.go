package api

import "errors"

// MaxBackupBytes is the maximum size of a backup. It is restored as one entry of the masters' log.
const MaxBackupBytes = 40 << 20

// ErrNoBackup refuses a file that is something else.
var ErrNoBackup = errors.New("this is not a backup: name a file that fletch master backup has written")
