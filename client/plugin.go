package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"fletch/internal/cluster/api"
)

// HasPlugin reports whether the cluster has the plugin or program with a SHA-256.
func (c *Client) HasPlugin(ctx context.Context, sha256 string) (bool, error) {
	reply, err := unary(ctx, c, api.ClusterClient.HavePlugin, &api.HavePluginRequest{Sha256: sha256})
	return reply.GetHave(), err
}

// PutPlugin uploads the plugin in a file, unless the cluster has it already. sha256 is the file's SHA-256.
func (c *Client) PutPlugin(ctx context.Context, path, sha256 string) error {
	return c.putPlugin(ctx, path, sha256, false)
}

// GivePlugin is PutPlugin for a file whose content will never change, though the file may be removed. Masters on this machine
// link to it, which saves copying it and writing it to the disk.
func (c *Client) GivePlugin(ctx context.Context, path, sha256 string) error {
	return c.putPlugin(ctx, path, sha256, true)
}

func (c *Client) putPlugin(ctx context.Context, path, sha256 string, final bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	have := false
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		reply, err := master.HavePlugin(ctx, &api.HavePluginRequest{Sha256: sha256})
		have = reply.GetHave()
		if err == nil && !have && reply.GetFile() != "" {
			left := &api.PluginChunk{Sha256: sha256, Size: info.Size(), Left: reply.GetFile()}
			have = leavePlugin(ctx, master, f, final, left) == nil // otherwise it is sent
		}
		return err
	})
	if err != nil || have {
		return err
	}
	return c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return fmt.Errorf("read plugin: %w", err)
		}
		return api.Upload(ctx, master.PutPlugin, func(send func(*api.PluginChunk) error) error { return api.SendPlugin(sha256, info.Size(), f, send) })
	})
}

// leavePlugin gives a plugin to a master on this machine, at the path that the master has named.
func leavePlugin(ctx context.Context, master api.ClusterClient, f *os.File, final bool, plugin *api.PluginChunk) error {
	if err := api.LeavePlugin(f, plugin.GetLeft(), final); err != nil {
		return err
	}
	err := api.Upload(ctx, master.PutPlugin, func(send func(*api.PluginChunk) error) error { return send(plugin) })
	if err != nil {
		return errors.Join(err, os.Remove(plugin.GetLeft()))
	}
	return nil
}
