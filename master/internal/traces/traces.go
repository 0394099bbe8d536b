// Package traces sends what jobs did to an OpenTelemetry collector: a trace for each job, with a span for each stage and each attempt. It reads the
// journals of jobs that have ended. This package is not an API.
package traces

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"fletch/internal/base/coord/queue"
	"fletch/internal/driver/control/journal"
	"fletch/report"
)

// Config sets up a Tracer.
type Config struct {
	// Collector is the URL of a collector that takes OTLP over HTTP, such as http://localhost:4318. The variables OTEL_EXPORTER_OTLP_* set what else the
	// collector needs, such as headers. OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES describe the sender.
	Collector string
	Cluster   string
	// Journal returns the journal of a job that has ended.
	Journal func(job string) (io.ReadCloser, error)
	Log     *slog.Logger
}

// Tracer sends traces.
type Tracer struct {
	config   Config
	exporter sdk.SpanExporter
	provider *sdk.TracerProvider // its spans go to made
	made     *made
	ended    *queue.Queue[string]
}

// made collects spans until they are sent. The SDK's own processor has a queue: who fills it waits for the collector, without a deadline.
type made struct{ spans []sdk.ReadOnlySpan }

func (m *made) OnStart(context.Context, sdk.ReadWriteSpan) {}
func (m *made) OnEnd(s sdk.ReadOnlySpan)                   { m.spans = append(m.spans, s) }
func (m *made) Shutdown(context.Context) error             { return nil }
func (m *made) ForceFlush(context.Context) error           { return nil }

const (
	// maxSpans is how many attempts of a job have spans.
	maxSpans = 10_000
	// sentSpans is how many spans are sent at once.
	sentSpans = 512
)

// New returns a tracer. Run sends.
func New(ctx context.Context, config Config) (*Tracer, error) {
	address, err := url.Parse(config.Collector)
	if err != nil || address.Host == "" || address.Scheme != "http" && address.Scheme != "https" {
		return nil, fmt.Errorf("%s is not the address of an OpenTelemetry collector: use a URL such as http://localhost:4318", config.Collector)
	}
	exporter, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(address.JoinPath("v1/traces").String()))
	if err != nil {
		return nil, fmt.Errorf("send traces to %s: %w", config.Collector, err)
	}
	made := &made{}
	// Later options win, so the variables replace the default name.
	about, err := resource.New(ctx, resource.WithAttributes(attribute.String("service.name", "fletch")), resource.WithFromEnv(),
		resource.WithAttributes(attribute.String("fletch.cluster", config.Cluster)))
	if err != nil { // the valid ones are there
		config.Log.Warn("OTEL_RESOURCE_ATTRIBUTES has entries that are not key=value", "error", err)
	}
	provider := sdk.NewTracerProvider(sdk.WithSpanProcessor(made), sdk.WithIDGenerator(ids{}), sdk.WithResource(about))
	return &Tracer{config: config, exporter: exporter, provider: provider, made: made, ended: queue.New[string]()}, nil
}

// Ended takes a job that has ended. It returns at once.
func (t *Tracer) Ended(job string) { t.ended.Put(job) }

// shutdownTimeout is how long sending the last traces may take.
const shutdownTimeout = 3 * time.Second

// Run sends the traces of the jobs that have ended, until ctx ends.
func (t *Tracer) Run(ctx context.Context) error {
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(shutdownTimeout, cancel) })()
	for {
		jobs := t.ended.Wait(ctx)
		if len(jobs) == 0 {
			return t.exporter.Shutdown(context.WithoutCancel(ctx)) // which waits for nothing
		}
		for _, job := range jobs {
			if err := t.send(sending, job); err != nil {
				t.config.Log.Warn("can't send the trace of a job", "job", job, "error", err)
			}
		}
	}
}

func (t *Tracer) send(ctx context.Context, job string) error {
	lines, err := t.config.Journal(job)
	if err != nil {
		return err
	}
	r, err := journal.Read(lines, maxSpans)
	if err = errors.Join(err, lines.Close()); err != nil {
		return err
	}
	t.trace(ctx, r)
	defer func() { t.made.spans = nil }()
	for spans := range slices.Chunk(t.made.spans, sentSpans) {
		if err := t.exporter.ExportSpans(ctx, spans); err != nil {
			return err
		}
	}
	return nil
}

// trace makes the spans of a job.
func (t *Tracer) trace(ctx context.Context, r *journal.Record) {
	tracer := t.provider.Tracer("fletch")
	at := func(us int64) trace.SpanEventOption {
		return trace.WithTimestamp(r.Begin.Submitted.Add(time.Duration(us) * time.Microsecond))
	}
	span := func(ctx context.Context, id, name string, from, to int64, failure string, about ...attribute.KeyValue) context.Context {
		ctx, s := tracer.Start(context.WithValue(ctx, idKey{}, r.Begin.ID+id), name, at(from), trace.WithAttributes(about...))
		if failure != "" {
			s.SetStatus(codes.Error, failure)
		}
		s.End(at(to))
		return ctx
	}
	job := &r.End.Job
	failure := ""
	if job.State != report.Succeeded {
		failure = job.Error
	}
	ctx = span(ctx, "", r.Begin.Name, 0, r.End.At, failure,
		attribute.String("fletch.job", r.Begin.ID), attribute.String("fletch.user", r.Begin.User), attribute.String("fletch.state", string(job.State)),
		attribute.Int64("fletch.input_bytes", job.InputBytes))
	stages := map[int]context.Context{}
	for i := range job.Stages {
		s := &job.Stages[i]
		stages[s.ID] = span(ctx, //nolint:fatcontext // each is below the job's
			fmt.Sprintf("/%d", s.ID), fmt.Sprintf("stage %d: %s", s.ID, s.Name), r.Spans[s.ID].From, r.Spans[s.ID].To, "",
			attribute.Int("fletch.stage", s.ID), attribute.Int("fletch.tasks", s.Tasks), attribute.Int64("fletch.rows_in", s.Metrics.RowsIn),
			attribute.Int64("fletch.bytes_in", s.Metrics.BytesIn), attribute.Int64("fletch.spilled_bytes", s.Metrics.SpilledBytes))
	}
	for i := range r.Attempts {
		a := &r.Attempts[i]
		if stages[a.Stage] == nil {
			continue
		}
		span(stages[a.Stage], fmt.Sprintf("/%d/%d/%s", a.Stage, a.Task, a.Run), fmt.Sprintf("stage %d, task %d", a.Stage, a.Task), a.Start, a.Start+a.Time, a.Error,
			attribute.Int("fletch.stage", a.Stage), attribute.Int("fletch.task", a.Task), attribute.String("fletch.worker", a.Worker),
			attribute.String("fletch.outcome", a.Outcome), attribute.Int64("fletch.rows_in", a.RowsIn), attribute.Int64("fletch.bytes_in", a.BytesIn))
	}
}

// ids names spans by what they are about, so that a job which two leaders report has one trace.
type ids struct{}

type idKey struct{}

func (ids) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	sum := sumOf(ctx)
	return trace.TraceID(sum[:16]), trace.SpanID(sum[16:24])
}

func (ids) NewSpanID(ctx context.Context, _ trace.TraceID) trace.SpanID {
	sum := sumOf(ctx)
	return trace.SpanID(sum[16:24])
}

func sumOf(ctx context.Context) [sha256.Size]byte {
	name, _ := ctx.Value(idKey{}).(string)
	return sha256.Sum256([]byte(name))
}
