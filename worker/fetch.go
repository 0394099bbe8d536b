package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
)

// fetch makes sure that a file is on this worker and can be used. If necessary, it downloads the file from a master. It may be
// called from anywhere.
func (a *agent) fetch(ctx context.Context, f file) error {
	if a.isThisProgram(f.sha256) {
		return nil
	}
	timeout := a.config.waits.fetch
	if f.archive {
		timeout = a.config.waits.files
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	store := a.storeOf(f)
	path, here := store.Path(f.sha256)
	fetched := !here
	if fetched {
		if err := a.download(ctx, store, f.sha256); err != nil && f.archive {
			return fmt.Errorf("fetch the job's files: %s", strings.ReplaceAll(err.Error(), f.sha256, f.sha256[:min(len(f.sha256), 12)]))
		} else if err != nil {
			return err
		}
		if path, here = store.Path(f.sha256); !here {
			return fmt.Errorf("file %.12s disappeared after it was stored", f.sha256)
		}
	}
	err := a.config.check(path, f.sha256, fetched)
	if errors.Is(err, plugins.ErrDamaged) {
		// The next attempt fetches it again.
		a.warn("remove a damaged file", store.Collect(func(other string) bool { return other != f.sha256 }, time.Now()))
	}
	if err != nil && f.archive { // the cause would show its SHA-256, with which other jobs could ask for it
		return errors.New("this worker's copy of the job's files is damaged or can't be read")
	}
	if err != nil {
		return fmt.Errorf("this worker can't open the job's plugin: %w", err)
	}
	return nil
}

// checkFile verifies a stored file. What was just fetched has the right SHA-256.
func checkFile(path, sha256 string, fetched bool) error {
	if fetched {
		return nil
	}
	sum, _, err := plugins.Sum(path)
	if err == nil && sum != sha256 {
		err = fmt.Errorf("%w: its SHA-256 is %s, want %s", plugins.ErrDamaged, sum, sha256)
	}
	return err
}

// download gets a file from a master. It begins with a random one, because all workers need the file at the same time. If that one does
// not have the file at hand, it asks the leader and then the others.
func (a *agent) download(ctx context.Context, store *plugins.Store, sha256 string) error {
	var masters []string
	if leader := a.link.leader.Load(); leader != nil {
		members, leads := a.link.masters.others(*leader)
		if len(members) > 1 {
			if m := members[rand.N(len(members))]; m != leads && a.downloadFrom(ctx, store, m, sha256, true) == nil {
				return nil
			}
		}
		masters = append(masters, *leader)
	}
	for _, m := range a.link.masters.all() {
		if !slices.Contains(masters, m) {
			masters = append(masters, m)
		}
	}
	var errs []error
	for _, address := range masters {
		err := a.downloadFrom(ctx, store, address, sha256, false)
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("fetch plugin %.12s from master %s: %w", sha256, address, err))
	}
	err := errors.Join(errs...)
	if slices.ContainsFunc(errs, func(err error) bool { _, missing := errors.AsType[*api.NotFound](err); return !missing }) {
		// A master that did not answer may have it, so don't report it as missing. An event has no room for the full name of a temporary file.
		return errors.New(strings.ReplaceAll(err.Error(), "-"+sha256, ""))
	}
	return err
}

// downloadFrom gets a file from one master. If that is optional, the master must say promptly that it has the file, and keep sending.
func (a *agent) downloadFrom(ctx context.Context, store *plugins.Store, address, sha256 string, optional bool) error {
	conn, err := grpc.NewClient(address, api.DialOptions(a.config.Credentials)...)
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(ctx) // ends the stream
	defer cancel()
	master := api.NewClusterClient(conn)
	offer, stall := a.config.waits.offer, a.config.waits.stall
	if !optional {
		offer, stall = math.MaxInt64, math.MaxInt64
	}
	silence := time.AfterFunc(offer, cancel)
	defer silence.Stop()
	reply, err := master.HavePlugin(ctx, &api.HavePluginRequest{Sha256: sha256, Local: true})
	silence.Reset(stall)
	if optional && !reply.GetHave() {
		return cmp.Or[error](err, &api.NotFound{What: "plugin " + sha256})
	}
	if reply.GetHave() && reply.GetFile() != "" && take(ctx, store, reply.GetFile(), sha256) == nil {
		return nil
	}
	stream, err := master.GetPlugin(ctx, &api.GetPluginRequest{Sha256: sha256})
	if err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	return store.Put(ctx, sha256, first.GetSize(), api.ReadChunks(first.GetData(), func() (*api.PluginChunk, error) {
		silence.Reset(stall)
		if a.exceedsDisk() {
			return nil, fmt.Errorf("%w: %s/ has reached the size of --disk", syscall.ENOSPC, a.dir.path)
		}
		return stream.Recv()
	}))
}

// take gets a file from a master on this machine: as a link, if both use the same file system.
func take(ctx context.Context, store *plugins.Store, path, sha256 string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	place, err := store.Place()
	if err == nil {
		err = api.LeavePlugin(f, place, true)
	}
	if err != nil {
		return err
	}
	return store.Take(ctx, place, sha256, info.Size())
}
