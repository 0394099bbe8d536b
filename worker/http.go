package worker

import (
	"errors"
	"net/http"
	"slices"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/serve"
	"fletch/shuffle/transfer"
)

// isLive returns an error if the agent does not work any more.
func (a *agent) isLive() error {
	select {
	case <-a.gone:
		return errors.New("the worker is ending")
	default:
		return nil
	}
}

// isReady returns an error if the agent gets no work.
func (a *agent) isReady() error {
	if a.link.leader.Load() == nil {
		return errors.New("not connected to a leader")
	}
	return a.isLive()
}

// handler serves blocks, logs, stacks and health.
func (a *agent) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/v1/jobs/{job}/shuffle/", a.ofJob(a.blocks))
	mux.Handle("GET /v1/jobs/{job}/logs", forMasters(http.HandlerFunc(a.serveLogs)))
	mux.Handle("GET /v1/jobs/{job}/stack", forMasters(http.HandlerFunc(a.serveStack)))
	mux.Handle("/", serve.Health(a.isLive, a.isReady, forRoles(trust.Reader, trust.Submitter, trust.Admin), a.metrics.registry))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(transfer.WorkerHeader, a.id)
		mux.ServeHTTP(w, r)
	})
}

// forMasters admits only masters and holders of the secret. Users get logs from the masters, which know each job's owner.
var forMasters = forRoles()

// forRoles is forMasters, but also admits these roles.
func forRoles(others ...trust.Role) func(http.Handler) http.Handler {
	may := append([]trust.Role{trust.Master, trust.Owner, trust.Anyone}, others...)
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !slices.Contains(may, serve.PeerIn(r.Context()).Role) {
				http.Error(w, "only members of the cluster may read this", http.StatusForbidden)
				return
			}
			next.ServeHTTP(w, r)
		})
	}
}

var errOldTicket = errors.New("the key of the cluster's secret with which this job began was removed, or the machines have different secrets: submit the job again")

// ofJob refuses callers that are neither members of the cluster nor code of the job in the path.
func (a *agent) ofJob(next http.Handler) http.Handler {
	members := forRoles(trust.Worker)(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a.config.Credentials.VerifyTickets(r.PathValue("job"), r.Header.Values(transfer.TicketHeader)) {
			serve.PeerIn(r.Context()).MarkAuthenticated()
			next.ServeHTTP(w, r)
			return
		}
		if len(r.Header.Values(transfer.TicketHeader)) > 0 && serve.PeerIn(r.Context()).Role == "" {
			transfer.Refuse(w, http.StatusForbidden, errOldTicket)
			return
		}
		members.ServeHTTP(w, r)
	})
}

// serveLogs sends a job's log, one logLine per line. With follow=1 it continues until the job has ended. With profile=1 it sends the
// log of the job's profiles.
func (a *agent) serveLogs(w http.ResponseWriter, r *http.Request) {
	logs := a.logs
	if r.FormValue("profile") == "1" {
		logs = a.profiles
	}
	log := logs.get(r.PathValue("job"))
	if log == nil {
		http.Error(w, "this worker has no log of the job", http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Type", "application/jsonl")
	out := serve.NewTimedWriter(w, a.config.waits.send)
	err := log.copyTo(r.Context(), out, r.FormValue("follow") == "1", out.Flush)
	if err != nil && r.Context().Err() == nil {
		a.config.Log.Debug("could not send a complete log", "error", err)
		panic(http.ErrAbortHandler) // so that the reader doesn't take an incomplete log for the whole
	}
}
