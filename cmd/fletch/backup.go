package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/api"
	"fletch/master"
)

func masterBackupCommand() *cli.Command {
	var stale bool
	return clientCommand(&cli.Command{Name: "backup", Usage: "save the masters' state in a file", ArgsUsage: "FILE",
		Description: `The backup has the history of jobs, the audit log and the list of tokens, but no secrets. It
replaces an earlier backup in FILE once it is complete and verified.`,
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		path, take := c.Args().First(), cluster.Backup
		if info, err := os.Lstat(path); path == "-" || err == nil && !info.Mode().IsRegular() {
			return usagef("%s is not a regular file: name a new file, or an earlier backup", path)
		}
		earlier, err := jobsIn(path)
		if err != nil {
			return fmt.Errorf("%s exists, and is not a readable backup: remove it, or name another file: %w", path, err)
		}
		if stale {
			take = cluster.StaleBackup
		}
		file, err := take(ctx, userName())
		if _, noLeader := errors.AsType[*client.NoLeaderError](err); noLeader {
			return fmt.Errorf("%w\n\nif most masters are lost for good, back up a remaining one with --stale", err)
		} else if err != nil {
			return err
		}
		backup, err := master.DecodeBackup(file)
		if err != nil {
			return err
		}
		if len(backup.Jobs) == 0 && earlier > 0 { // a scheduled backup may run between the loss of the masters and their restore
			return fmt.Errorf("the backup in %s has jobs, and these masters have none: restore it, or name another file", path)
		}
		if err := replaceDurably(path, file); err != nil {
			return fmt.Errorf("write %s: %w", path, err)
		}
		_, err = fmt.Fprintf(c.App.ErrWriter, "saved %s (jobs: %d, unfinished: %d)\n", path, len(backup.Jobs), len(backup.Unfinished()))
		return err
	}, config.Section{Settings: []config.Setting{
		{Name: "stale", Usage: "save what the one master of --master has on its disk, which needs no leader", Value: config.Switch(&stale), FlagOnly: true},
	}})
}

// jobsIn returns the number of jobs in an earlier backup. A missing or empty file has none.
func jobsIn(path string) (int, error) {
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer f.Close()
	file, err := io.ReadAll(io.LimitReader(f, api.MaxBackupBytes+1))
	if err != nil || len(file) == 0 {
		return 0, err
	}
	backup, err := master.DecodeBackup(file)
	if err != nil {
		return 0, err
	}
	return len(backup.Jobs), nil
}

// replaceDurably writes a file that only this user can read. After a failure or a crash, an earlier file is intact.
func replaceDurably(path string, content []byte) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".fletch-backup-*")
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Sync(), f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return durable.SyncDir(filepath.Dir(path))
}

func masterRestoreCommand() *cli.Command {
	var out output
	return clientCommand(&cli.Command{Name: "restore", Usage: "load a backup into new masters", ArgsUsage: "FILE",
		Description: `Stop the old masters, and start all masters with empty directories first. Jobs that were unfinished
fail, the backup's tokens are revoked, and masters with old directories are refused from then on.`,
	}, func(ctx context.Context, c *cli.Context, cluster *client.Client) error {
		f, err := os.Open(c.Args().First())
		if err != nil {
			return err
		}
		defer f.Close()
		r, err := cluster.Restore(ctx, f, userName())
		if err != nil {
			return fmt.Errorf("restore %s: %w", f.Name(), err)
		}
		if out.json {
			return printJSON(c.App.Writer, r)
		}
		fmt.Fprintf(c.App.Writer, "restored %s (jobs: %d, unfinished: %d, revoked tokens: %d)\n", f.Name(), r.Jobs, len(r.Unfinished), r.Tokens)
		for i := range r.Unfinished {
			fmt.Fprintln(c.App.Writer, terminal.Lines(r.Unfinished[i].ID+": "+r.Unfinished[i].Error))
		}
		return nil
	}, out.section())
}
