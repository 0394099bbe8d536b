package master

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/dashboard"
	"fletch/internal/cluster/serve"
	"fletch/internal/driver/control/view"
	"fletch/master/internal/archive"
	"fletch/master/lead"
	"fletch/master/state"
	"fletch/report"
)

// web serves the dashboard and its API, which docs/reference/api.md describes. Each request corresponds to a gRPC method, and has
// the same access rules. A follower forwards requests to the leader.
type web struct {
	*clusterServer
	cache responseCache
}

// httpHandler serves the dashboard, the API, and passes all other paths to other.
func (m *Master) httpHandler(other http.Handler) http.Handler {
	s := &web{clusterServer: &clusterServer{Master: m}}
	mux := http.NewServeMux()
	page := dashboard.Page()
	for _, path := range []string{"GET /{$}", "GET /style.css", "GET /page.js"} {
		mux.Handle(path, page)
	}
	mux.Handle("GET /api/v1/cluster", s.call(api.Cluster_Status_FullMethodName, s.cached(s.cluster)))
	mux.Handle("GET /api/v1/demand", s.call(api.Cluster_Status_FullMethodName, s.cached(s.demand)))
	mux.Handle("GET /api/v1/cluster/usage", s.call(api.Cluster_Status_FullMethodName, s.cached(s.clusterUsage)))
	mux.Handle("GET /api/v1/jobs", s.call(api.Cluster_ListJobs_FullMethodName, s.cached(s.jobs)))
	mux.Handle("GET /api/v1/jobs/{job}", s.call(api.Cluster_GetJob_FullMethodName, s.cached(s.job)))
	mux.Handle("GET /api/v1/jobs/{job}/journal", s.call(api.Cluster_JobJournal_FullMethodName, s.journal))
	mux.Handle("GET /api/v1/jobs/{job}/logs", s.call(api.Cluster_JobLogs_FullMethodName, s.logs))
	mux.Handle("GET /api/v1/jobs/{job}/stack", s.call(api.Cluster_JobLogs_FullMethodName, s.stack))
	mux.Handle("GET /api/v1/jobs/{job}/report", s.call(api.Cluster_JobJournal_FullMethodName, s.report))
	mux.Handle("POST /api/v1/jobs/{job}/cancel", s.call(api.Cluster_CancelJob_FullMethodName, s.cancel))
	mux.Handle("/", other)
	return http.NewCrossOriginProtection().Handler(mux)
}

// forwarded marks a request that another master has forwarded.
const forwarded = "Fletch-Forwarded"

// call serves a request with the access rules of a gRPC method.
func (s *web) call(method string, f func(ctx context.Context, w http.ResponseWriter, r *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		who, err := s.authenticate(r)
		if err == nil && (who.Role == "" || who.Role == trust.Master) { // a master has forwarded an unauthenticated request
			err = api.ErrUnproven
		}
		if err == nil && who.Role == trust.Anyone {
			err = s.checkHost(r.Host)
		}
		ctx := r.Context()
		if err == nil {
			ctx, err = api.As(ctx, who, method)
		}
		reply := &reply{ResponseWriter: w}
		if err == nil {
			_, err = s.leader()
		}
		if err == nil {
			err = s.whileAuthorized(ctx, r, func(ctx context.Context) error { return f(ctx, reply, r) })
		}
		notLeader, isNotLeader := errors.AsType[*api.NotLeader](err)
		switch {
		case err == nil:
		case reply.begun:
			panic(http.ErrAbortHandler) // so that the client doesn't mistake a truncated reply for a complete one
		case isNotLeader && notLeader.Leader != "" && r.Header.Get(forwarded) == "":
			s.forward(w, r, who, notLeader.Leader)
		case errors.Is(err, api.ErrUnproven):
			http.Error(w, unproven, codeOf(err, who))
		default:
			http.Error(w, err.Error(), codeOf(err, who))
		}
	})
}

// unproven is what browsers and programs are told in place of api.ErrUnproven, which names flags.
const unproven = "this cluster wants to know who you are: whoever runs it can give you a token (fletch token create)"

// reply notes whether a reply has begun.
type reply struct {
	http.ResponseWriter
	begun bool
}

func (r *reply) Write(p []byte) (int, error) {
	r.begun = true
	return r.ResponseWriter.Write(p)
}

// FlushError is for http.ResponseController, as is Unwrap.
func (r *reply) FlushError() error {
	r.begun = true
	return http.NewResponseController(r.ResponseWriter).Flush()
}

func (r *reply) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// codeOf returns the HTTP status for an error. Without a role, another token may help.
func codeOf(err error, who trust.Identity) int {
	_, notLeader := errors.AsType[*api.NotLeader](err)
	_, notFound := errors.AsType[*api.NotFound](err)
	switch {
	case notLeader:
		return http.StatusServiceUnavailable
	case notFound:
		return http.StatusNotFound
	case errors.Is(err, api.ErrUnproven) || who.Role == "":
		return http.StatusUnauthorized
	case errors.Is(err, errNumber):
		return http.StatusBadRequest
	case fault.ClassOf(err) == fault.Fenced:
		return http.StatusConflict
	case errors.Is(err, errHost):
		return http.StatusMisdirectedRequest
	case fault.ClassOf(err) == fault.Permanent:
		return http.StatusForbidden
	}
	return http.StatusInternalServerError
}

var errHost = errors.New("this cluster has no secret, so its page opens only under the address of a master, not under another name")

// checkHost refuses host names other than this master's. Otherwise any web page could send requests to a cluster without a secret, by pointing
// its own name to the cluster's address.
func (s *web) checkHost(hostPort string) error {
	host, _, err := net.SplitHostPort(hostPort)
	if err != nil {
		host = hostPort
	}
	own, _, _ := net.SplitHostPort(s.address) //nolint:errcheck // it has a port
	name, _ := os.Hostname()                  //nolint:errcheck // then it is empty
	if net.ParseIP(strings.Trim(host, "[]")) != nil || host == "localhost" || strings.EqualFold(host, own) || name != "" && strings.EqualFold(host, name) {
		return nil
	}
	return errHost
}

// forwardedKeyTTL is how long the key that identifies the sender of a forwarded request is valid. The masters' clocks may differ.
const forwardedKeyTTL = time.Hour

// forwardTimeout is how long the leader may take to begin its answer. It may first have to ask other masters for a journal.
const forwardTimeout = time.Minute

// forward passes a request on to the leader.
func (s *web) forward(w http.ResponseWriter, r *http.Request, who trust.Identity, leader string) {
	transport := &http.Transport{DialContext: s.config.Credentials.MasterDialer(s.pingTimeout), DisableKeepAlives: true, ResponseHeaderTimeout: forwardTimeout}
	defer transport.CloseIdleConnections()
	proxy := &httputil.ReverseProxy{
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: "http", Host: leader})
			p.Out.Host = leader
			p.Out.Header.Set(forwarded, s.config.ID)
			p.Out.Header.Del("Origin")                                           // it has this master's address, and was checked
			if r.Header.Get("Authorization") == "" && who.Role != trust.Anyone { // only this connection proves who it is
				p.Out.Header.Set("Authorization", "Bearer "+s.config.Credentials.PageKey(who, time.Now().Add(forwardedKeyTTL)))
			}
		},
		Transport: transport, FlushInterval: -1,
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			http.Error(w, fmt.Sprintf("the leading master does not answer: %v", err), http.StatusServiceUnavailable)
		},
	}
	proxy.ServeHTTP(serve.NewTimedWriter(w, writeTimeout), r)
}

// cached responds with JSON. Many pages may poll the same URL, so callers with the same visibility share a response for cacheTTL.
func (s *web) cached(f func(ctx context.Context, r *http.Request) (any, error)) func(context.Context, http.ResponseWriter, *http.Request) error {
	return func(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
		key := r.URL.RequestURI()
		if who := api.Caller(ctx); who.Role == trust.Submitter {
			key += " " + who.Name
		}
		text, err := s.cache.get(key, func() ([]byte, error) {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), responseTimeout)
			defer cancel()
			value, err := f(ctx, r)
			if err != nil {
				return nil, err
			}
			return json.Marshal(value)
		})
		if err != nil {
			return err
		}
		return send(w, text)
	}
}

// send sends JSON.
func send(w http.ResponseWriter, text []byte) error {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	_, err := serve.NewTimedWriter(w, writeTimeout).Write(text)
	return err
}

// cluster answers with the masters, the workers, and what the leader has decided lately.
func (s *web) cluster(ctx context.Context, _ *http.Request) (any, error) {
	m, err := s.Status(ctx, &api.StatusRequest{})
	if err != nil {
		return nil, err
	}
	decisions := []decision{}
	if api.Caller(ctx).Role != trust.Submitter { // they name the jobs of others
		decisions = append(decisions, s.decisions.all()...)
	}
	return clusterOf(m, decisions), nil
}

// demand answers with what autoscalers need to know.
func (s *web) demand(ctx context.Context, _ *http.Request) (any, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	if _, err := await(ctx, l, l.informed); err != nil { // within two seconds of the term's beginning
		return nil, err
	}
	var d lead.Demand
	if err := l.do(ctx, func() { d = l.lead.Demand() }); err != nil {
		return nil, err
	}
	return d, nil
}

// shownJobs is how many jobs are listed at most. It is more than the number of ended jobs that the masters keep.
const shownJobs = 2000

// jobs answers with the latest jobs, and with the older ones that have not ended.
func (s *web) jobs(ctx context.Context, r *http.Request) (any, error) {
	limit, err := number(r, "limit", 200)
	if err != nil {
		return nil, err
	}
	listed, others := s.latest(ctx, int(min(limit, shownJobs)), false)
	all := slices.Concat(listed, others)
	holdings := s.holdings(ctx, all...)
	waits, err := s.waits(ctx, all)
	if err != nil {
		return nil, err
	}
	latest, older, inspected := []jobResponse{}, []jobResponse{}, 0
	for i, j := range all {
		list := &latest
		if i >= len(listed) {
			if j.Status.Ended() || len(older) == shownJobs {
				continue
			}
			list = &older
		}
		var running []view.Attempt
		if holdings[j.ID].GetSlots() > 0 && inspected < maxInspected || j.Graph.HasCalls() { // the progress of calls is only in the attempts
			running = s.running(ctx, j)
			inspected += min(len(running), 1)
		}
		answer := jobResponseOf(j, running, waits[j.ID])
		answer.Holdings = holdings[j.ID].Report()
		answer.Stages, answer.Joins = []report.Stage{}, nil // each job has them in its own answer
		*list = append(*list, answer)
	}
	return struct {
		Jobs  []jobResponse `json:"jobs"`
		Older []jobResponse `json:"older"`
		Total int           `json:"total"`
	}{latest, older, len(all)}, nil
}

const (
	// maxInspected is for how many jobs the list counts the progress of running attempts. Each costs the leader's loop a look at all attempts.
	maxInspected = 20
	// waitsBudget is how long the loop may take to say why further jobs wait.
	waitsBudget = 10 * time.Millisecond
)

// waits returns what the active jobs wait for, by ID. It begins with the oldest job of each user.
func (s *web) waits(ctx context.Context, latestFirst []*state.Job) (map[string]string, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	waits := map[string]string{}
	active := state.FairOrder(slices.DeleteFunc(slices.Clone(latestFirst), func(j *state.Job) bool { return j.Status.Ended() }), countByOwner)
	return waits, l.do(ctx, func() {
		began := time.Now()
		for i, j := range active {
			if i < maxInspected || time.Since(began) < waitsBudget {
				waits[j.ID] = l.lead.Waits(j.ID)
			}
		}
	})
}

// running returns the running attempts of a job. It returns none if the leader does not answer.
func (s *web) running(ctx context.Context, j *state.Job) []view.Attempt {
	if j.Status != state.Running {
		return nil
	}
	l, err := s.leader()
	if err != nil {
		return nil
	}
	_, running, _, err := l.inspectJob(ctx, j.ID)
	if err != nil {
		return nil
	}
	return running
}

// job answers with one job, and what runs of it now.
func (s *web) job(ctx context.Context, r *http.Request) (any, error) {
	l, err := s.leaderFor(ctx, r.PathValue("job"))
	if err != nil {
		return nil, err
	}
	known, attempts, waits, err := l.inspectJob(ctx, r.PathValue("job"))
	if err != nil {
		return nil, err
	}
	out := struct {
		jobResponse
		Running []attemptResponse `json:"running"`
	}{jobResponseOf(known, attempts, waits), []attemptResponse{}}
	l.advise(ctx, known, &out.Job, attempts)
	if !known.Status.Ended() {
		out.Counters = view.Counters(known, attempts)
		view.AddTallies(&out.Job, known)
		out.Holdings = s.holdings(ctx, known)[known.ID].Report()
	}
	for _, a := range attempts[:min(len(attempts), maxRunning)] {
		start := max(a.Ordered.Sub(known.Submitted).Microseconds(), 0)
		out.Running = append(out.Running, attemptResponse{a.Name, a.Stage, a.Task, a.Worker, start, a.Rows, a.Bytes, a.Calls})
	}
	return out, nil
}

var errNumber = errors.New("want a number")

// number returns a number in the query of a request.
func number(r *http.Request, name string, otherwise int64) (int64, error) {
	text := r.FormValue(name)
	if text == "" {
		return otherwise, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, fmt.Errorf("%s=%.20q: %w", name, text, errNumber)
	}
	return n, nil
}

// writeTimeout is how long a browser may take to read a portion of a long answer.
const writeTimeout = 30 * time.Second

// journal answers with the lines of a job's journal after the first from bytes. The header Fletch-From says where the answer begins, which is 0 if the
// caller names another journal (of).
func (s *web) journal(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	from, err := number(r, "from", 0)
	if err == nil {
		err = s.visible(ctx, r.PathValue("job"))
	}
	if err != nil {
		return err
	}
	p, err := s.Master.journal(ctx, r.PathValue("job"))
	if errors.Is(err, archive.ErrUnknown) {
		return &api.NotFound{What: "journal of job " + r.PathValue("job")}
	}
	if err != nil {
		return err
	}
	p.Skip(cmp.Or(r.FormValue("of"), p.ID), from)
	h := w.Header()
	h.Set("Content-Type", "application/jsonl")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Length", strconv.FormatInt(p.Size(), 10))
	h.Set("Fletch-Journal", p.ID)
	h.Set("Fletch-From", strconv.FormatInt(p.From, 10))
	if p.Partial {
		h.Set("Fletch-Partial", "true")
	}
	_, err = io.Copy(serve.NewTimedWriter(w, writeTimeout), p)
	return errors.Join(err, p.Close())
}

// logs answers with what a job has logged, as it comes, until the job has ended.
func (s *web) logs(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	l, err := s.leaderFor(ctx, r.PathValue("job"))
	if err == nil {
		err = http.NewResponseController(w).SetReadDeadline(time.Time{}) // the request may go on for long
	}
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/jsonl")
	w.Header().Set("Cache-Control", "no-store")
	out := serve.NewTimedWriter(w, writeTimeout)
	if err = out.Flush(); err != nil { // the first line may come late
		return err
	}
	encoder := json.NewEncoder(out)
	err = l.sendLogs(ctx, &api.JobLogsRequest{Id: r.PathValue("job"), Follow: true}, func(line *api.LogLine) error {
		return errors.Join(encoder.Encode(logResponse{
			Worker: line.GetWorker(), Attempt: line.GetAttempt(), Time: time.Unix(0, line.GetTimeUnixNanos()).UTC(), Level: line.GetLevel(), Text: line.GetText(),
			Message: line.GetMessage(), Attrs: json.RawMessage(line.GetAttrs()),
		}), out.Flush())
	})
	if err != nil {
		return err
	}
	return out.Flush() // the last line may be older than writeTimeout, and the reply has yet to end
}

// report answers with the page of a job as one file.
func (s *web) report(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("job")
	if err := s.visible(ctx, id); err != nil {
		return err
	}
	lines, out := io.Pipe()
	go func() { out.CloseWithError(s.writeJournal(ctx, id, out)) }()
	defer lines.Close()
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", id+".html"))
	return dashboard.Report(serve.NewTimedWriter(w, writeTimeout), lines)
}

// cancel cancels a job.
func (s *web) cancel(ctx context.Context, w http.ResponseWriter, r *http.Request) error {
	id := r.PathValue("job")
	if _, err := s.CancelJob(ctx, &api.CancelJobRequest{Id: id, User: "a user of the page"}); err != nil {
		return err
	}
	text, err := json.Marshal(jobResponseOf(s.replica.Job(id), nil, ""))
	if err != nil {
		return err
	}
	return send(w, text)
}
