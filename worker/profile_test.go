package worker

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/cluster/api"
)

// An executor that is slow to end is killed later if it still has a profile to send, unless the worker exits.
func TestProfileDelaysKill(t *testing.T) {
	for name, test := range map[string]struct {
		profile *jobLog
		exits   bool
		limit   time.Duration
	}{
		"no profile":   {nil, false, defaultWaits.end},
		"profile":      {&jobLog{}, false, defaultWaits.end + defaultWaits.profile},
		"worker exits": {&jobLog{}, true, defaultWaits.end},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, exit := context.WithCancel(t.Context())
			defer exit()
			c, exited := newChild("", "", ""), make(chan struct{})
			defer close(exited)
			c.profile.Store(test.profile)
			close(c.connected)
			close(c.hungUp)
			c.end()
			go c.supervise(ctx, &Worker{config: Config{waits: defaultWaits}}, exited)
			if synctest.Wait(); test.exits {
				exit()
			}
			killedAfter := func(d time.Duration) bool {
				time.Sleep(d) // on the clock of synctest
				synctest.Wait()
				c.process.mu.Lock()
				defer c.process.mu.Unlock()
				return c.process.mu.killed
			}
			if killedAfter(test.limit-time.Millisecond) || !killedAfter(time.Millisecond) {
				t.Errorf("%s: it was not killed after exactly %v", name, test.limit)
			}
		})
	}
}

// An executor may hand over one profile of limited size, which is cut into portions that fit the lines of a log.
func TestPutProfile(t *testing.T) {
	for size, kept := range map[int]bool{api.MaxProfileBytes: true, api.MaxProfileBytes + 1: false} {
		profiles, err := openLogs(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		log, err := profiles.open("job")
		if err != nil {
			t.Fatal(err)
		}
		s := &executorServer{child: &child{}}
		s.child.profile.Store(log)
		data := make([]byte, size)
		rand.Read(data)
		s.PutProfile(t.Context(), &api.PutProfileRequest{Data: data})
		s.PutProfile(t.Context(), &api.PutProfileRequest{Data: []byte("another one")})
		log.end()
		var lines bytes.Buffer
		log.copyTo(t.Context(), &lines, false, func() error { return nil })
		var got []byte
		for text := range bytes.Lines(lines.Bytes()) {
			var line logLine
			json.Unmarshal(text, &line)
			if got, err = base64.StdEncoding.AppendDecode(got, []byte(line.Text)); err != nil {
				t.Fatal(err)
			}
		}
		if kept && !bytes.Equal(got, data) || !kept && len(got) > 0 {
			t.Errorf("of a profile of %d bytes, %d are kept", size, len(got))
		}
	}
}
