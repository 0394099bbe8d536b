package traces

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// lines is the journal of a job with two stages. An attempt of the second one has failed.
const lines = `{"event":"job","format":1,"id":"j-1","name":"job","user":"ann","submitted":"2026-12-24T00:00:00Z","operators":[],"stages":[],"attempt":[]}
[0,0,"0.1.1","w1",1000,2000,"ok",0,0,0,0,10,20,0,0,0,0,0]
{"event":"later","versions":"have more"}
[1,0,"0.1.2","w1",4000,1000,"failed",0,0,0,0,0,0,0,0,0,0,0,"bad luck"]
[1,0,"0.1.3","w2",6000,3000,"ok",0,0,0,0,10,20,0,0,0,0,0,"",{},7]
{"event":"end","at":10000,"job":{"id":"j-1","name":"job","state":"succeeded","stages":[{"id":0,"name":"Read","tasks":1},{"id":1,"name":"Write","tasks":1}]}}
`

// TestTraces sends a job to a collector, twice as two leaders may do. Both times the spans are the same.
func TestTraces(t *testing.T) {
	received := make(chan *collector.ExportTraceServiceRequest, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		var m collector.ExportTraceServiceRequest
		if err != nil || r.URL.Path != "/v1/traces" || proto.Unmarshal(body, &m) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		received <- &m
	}))
	defer server.Close()
	tracer, err := New(t.Context(), Config{Collector: server.URL, Cluster: "c", Log: slog.New(slog.DiscardHandler), Journal: func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(lines)), nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- tracer.Run(ctx) }()
	var first []string
	for range 2 {
		tracer.Ended("j-1")
		var got []string
		select {
		case m := <-received:
			got = spans(m)
		case <-time.After(2 * time.Minute):
			t.Fatal("the collector gets nothing")
		}
		if first == nil {
			first = got
		}
		if !slices.Equal(got, first) {
			t.Errorf("the second time the spans are\n%s\ninstead of\n%s", strings.Join(got, "\n"), strings.Join(first, "\n"))
		}
	}
	stop()
	if err := <-done; err != nil {
		t.Error(err)
	}
	names := map[string]string{}
	for _, s := range first {
		id, name, _ := strings.Cut(s, " ")
		names[id] = name
	}
	var tree []string
	for _, name := range names {
		words := strings.SplitN(name, " ", 2)
		parent, _, _ := strings.Cut(names[words[0]], ",")
		if _, is, ok := strings.Cut(parent, " "); ok {
			parent = is
		}
		tree = append(tree, fmt.Sprintf("%s < %s", words[1], parent))
	}
	slices.Sort(tree)
	want := []string{
		"job, 0s to 10ms, fine < ",
		"stage 0, task 0, 1ms to 3ms, fine < stage 0: Read",
		"stage 0: Read, 1ms to 3ms, fine < job",
		"stage 1, task 0, 4ms to 5ms, bad luck < stage 1: Write",
		"stage 1, task 0, 6ms to 9ms, fine < stage 1: Write",
		"stage 1: Write, 4ms to 9ms, fine < job",
	}
	if !slices.Equal(tree, want) {
		t.Errorf("the spans are\n%s\ninstead of\n%s", strings.Join(tree, "\n"), strings.Join(want, "\n"))
	}
}

// TestServiceName sets the standard variables that name the sender of traces.
func TestServiceName(t *testing.T) {
	for _, test := range []struct{ name, attributes, want string }{
		{"", "", "fletch"}, {"batch", "", "batch"}, {"", "service.name=etl", "etl"}, {"batch", "service.name=etl,broken", "batch"},
	} {
		t.Setenv("OTEL_SERVICE_NAME", test.name)
		t.Setenv("OTEL_RESOURCE_ATTRIBUTES", test.attributes)
		names := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var m collector.ExportTraceServiceRequest
			if body, err := io.ReadAll(r.Body); err != nil || proto.Unmarshal(body, &m) != nil {
				return
			}
			for _, a := range m.GetResourceSpans()[0].GetResource().GetAttributes() {
				if a.GetKey() == "service.name" {
					names <- a.GetValue().GetStringValue()
				}
			}
		}))
		tracer, err := New(t.Context(), Config{Collector: server.URL, Log: slog.New(slog.DiscardHandler), Journal: func(string) (io.ReadCloser, error) {
			return io.NopCloser(strings.NewReader(lines)), nil
		}})
		if err == nil {
			err = tracer.send(t.Context(), "j-1")
		}
		server.Close()
		close(names)
		if got := <-names; err != nil || got != test.want {
			t.Errorf("%+v: the service is %q, %v", test, got, err)
		}
	}
}

// TestManyAttempts has more attempts in its first stage than get spans. The span of the second stage still says when that ran.
func TestManyAttempts(t *testing.T) {
	received := make(chan []string, maxSpans/sentSpans+2) // all requests
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m collector.ExportTraceServiceRequest
		if body, err := io.ReadAll(r.Body); err == nil && proto.Unmarshal(body, &m) == nil {
			received <- spans(&m)
		}
	}))
	defer server.Close()
	first, rest, _ := strings.Cut(lines, "\n")
	long := first + "\n" + strings.Repeat(`[0,0,"0.1.1","w1",1000,1000,"ok",0,0,0,0,10,20,0,0,0,0,0]`+"\n", maxSpans) + rest
	tracer, err := New(t.Context(), Config{Collector: server.URL, Journal: func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(long)), nil }})
	if err != nil {
		t.Fatal(err)
	}
	if err := tracer.send(t.Context(), "j-1"); err != nil {
		t.Fatal(err)
	}
	got := strings.Join((<-received)[:3], "\n")
	if !strings.Contains(got, "stage 0: Read, 1ms to 3ms") || !strings.Contains(got, "stage 1: Write, 4ms to 9ms") {
		t.Errorf("the first spans are\n%s", got)
	}
}

// TestSilentCollector ends while a collector does not answer. The trace has more spans than are sent at once.
func TestSilentCollector(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "3600000") // in ms: only the tracer can end the request
	asked, end := make(chan bool, 100), make(chan bool)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		asked <- true
		<-end
	}))
	defer server.Close()
	defer close(end)
	first, rest, _ := strings.Cut(lines, "\n")
	long := first + "\n" + strings.Repeat(`[0,0,"0.1.1","w1",1000,2000,"ok",0,0,0,0,10,20,0,0,0,0,0]`+"\n", 9000) + rest
	tracer, err := New(t.Context(), Config{Collector: server.URL, Log: slog.New(slog.DiscardHandler), Journal: func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(long)), nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- tracer.Run(ctx) }()
	tracer.Ended("j-1")
	<-asked
	stop()
	select {
	case err := <-done:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(2 * time.Minute):
		t.Error("the tracer waits for the collector")
	}
}

func TestCollectorIsChecked(t *testing.T) {
	for _, address := range []string{"localhost:4318", "grpc://localhost:4317", "http://", "%"} {
		if _, err := New(t.Context(), Config{Collector: address}); err == nil || !strings.Contains(err.Error(), "use a URL such as") {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// spans returns for each span its ID, that of its parent or a dash, its name, its times and its failure.
func spans(m *collector.ExportTraceServiceRequest) (all []string) {
	began := uint64(time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC).UnixNano())
	for _, s := range m.GetResourceSpans()[0].GetScopeSpans()[0].GetSpans() {
		parent, failure := fmt.Sprintf("%x", s.GetParentSpanId()), s.GetStatus().GetMessage()
		if parent == "" {
			parent = "-"
		}
		if failure == "" {
			failure = "fine"
		}
		all = append(all, fmt.Sprintf("%x %s %s, %v to %v, %s", s.GetSpanId(), parent, s.GetName(),
			time.Duration(s.GetStartTimeUnixNano()-began), time.Duration(s.GetEndTimeUnixNano()-began), failure))
	}
	return all
}
