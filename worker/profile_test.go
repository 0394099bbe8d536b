package worker

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"fletch/api"
)

// An executor that is slow to end is killed later if it still has a profile to send.
func TestProfileDelaysKill(t *testing.T) {
	for log, limit := range map[*jobLog]time.Duration{nil: defaultWaits.end, {}: defaultWaits.end + defaultWaits.profile} {
		synctest.Test(t, func(t *testing.T) {
			c, exited := newChild("", "", ""), make(chan struct{})
			defer close(exited)
			c.profile.Store(log)
			close(c.connected)
			close(c.hungUp)
			c.end()
			go c.supervise(t.Context(), &Worker{config: Config{waits: defaultWaits}}, exited)
			for i, step := range []time.Duration{limit - time.Millisecond, time.Millisecond} {
				time.Sleep(step)
				synctest.Wait()
				c.process.mu.Lock()
				if killed := c.process.mu.killed; killed != (i == 1) {
					t.Errorf("with a limit of %v, killed is %t at check %d", limit, killed, i)
				}
				c.process.mu.Unlock()
			}
		})
	}
}

// An executor may hand over one profile of limited size, which is cut into pieces that fit the lines of a log.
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
