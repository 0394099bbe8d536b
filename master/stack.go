package master

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
)

// stackTimeout is how long a worker may take to send a stack. It gives up on its executor sooner, and says so.
const stackTimeout = 15 * time.Second

// stack answers with the stack of a running attempt.
func (s *web) stack(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	job, attempt := r.PathValue("job"), r.FormValue("attempt")
	l, err := s.leaderFor(ctx, job)
	if err != nil {
		return err
	}
	_, running, _, err := l.inspectJob(ctx, job)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(running, func(a view.Attempt) bool { return a.Name == attempt })
	if i < 0 {
		return &api.NotFound{What: fmt.Sprintf("running attempt %.100q of job %s", attempt, job)}
	}
	var worker state.Worker
	s.replica.Read(func(m *state.Machine) { worker, _ = m.Worker(running[i].Worker) })
	// However many pages ask, the executor takes a stack at most once in cacheTTL.
	text, err := s.cache.get("stack "+attempt, func() ([]byte, error) {
		stack, err := fetchStack(l.ctx, newWorkerClient(s.config.Credentials, stackTimeout), worker.Address, job, attempt)
		if err != nil {
			return nil, fault.WithClass(fault.Fenced, fmt.Errorf("no stack from worker %s: %w", running[i].Worker, err))
		}
		return json.Marshal(map[string]string{"stack": stack})
	})
	if err != nil {
		return err
	}
	return send(w, text)
}

// fetchStack asks the worker at an address for the stack of an attempt.
func fetchStack(ctx context.Context, client *http.Client, address, job, attempt string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, stackTimeout)
	defer cancel()
	target := url.URL{Scheme: "http", Host: address, Path: "/v1/jobs/" + job + "/stack", RawQuery: url.Values{"attempt": {attempt}}.Encode()}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", fmt.Errorf("it does not answer: %w", errors.Unwrap(err)) // without the URL
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 2*api.MaxStackBytes))
	switch {
	case err != nil:
		return "", fmt.Errorf("read its answer: %w", err)
	case response.StatusCode != http.StatusOK:
		return "", fmt.Errorf("%.300s", strings.TrimSpace(string(text)))
	}
	return string(text), nil
}
