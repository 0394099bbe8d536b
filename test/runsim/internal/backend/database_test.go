package backend

import (
	"sync"
	"testing"

	"fletch/connector"
	"fletch/connector/connectortest"
	"fletch/engine"
	"fletch/test/runsim/internal/sched"
)

// TestDatabaseConforms shows that the simulator does not blame the engine for a broken connector.
func TestDatabaseConforms(t *testing.T) {
	connectortest.TestSink(t, func(*testing.T) connectortest.Sink[Row, string] {
		var mu sync.Mutex
		db := NewDatabase("test")
		session := Session{DB: db, Effect: connector.Appends, Call: func(_ sched.Call, perform func() error) error {
			mu.Lock()
			defer mu.Unlock()
			return perform()
		}}
		return connectortest.Sink[Row, string]{
			New:     func(*engine.Job) connector.Sink[Row, string] { return session.Sink() },
			Records: []Row{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}, {ID: 5}, {ID: 6}},
			Visible: func() (rows []Row, _ error) {
				mu.Lock()
				defer mu.Unlock()
				for _, r := range db.rows {
					rows = append(rows, r.Row)
				}
				return rows, nil
			},
			Staged: func() (attempts []string, _ error) {
				mu.Lock()
				defer mu.Unlock()
				for at := range db.staged {
					attempts = append(attempts, at.attempt)
				}
				return attempts, nil
			},
		}
	})
}
