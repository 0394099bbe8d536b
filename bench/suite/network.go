package suite

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// largeJoins are the queries of TPC-H that shuffle most.
var largeJoins = []int64{9, 10, 18, 21}

// network shows what compressing the shuffle gains if each worker sends 1 Gbit/s in total, and that it costs nothing without that limit.
// With 250 Mbit/s, a worker of one core has as much bandwidth for each core as one of four has with 1 Gbit/s.
// The clusters that it compares differ only in their links, which may hide that a reader accepts compression.
func network(ctx context.Context, c Config) (rows []report.Row, err error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 3)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(build(ctx, c, c.Repository, "./cmd/fletch"), build(ctx, c, c.Module, "./cmd/duck")); err != nil {
		return nil, err
	}
	for _, speed := range []struct {
		name     string
		byteTime time.Duration
		bound    float64
	}{{"1 Gbit/s", 8 * time.Nanosecond, 0.95}, {"250 Mbit/s", 32 * time.Nanosecond, 0.95}, {"loopback", 0, 1.03}} {
		more, err := joinsThroughLinks(ctx, c, db, speed.name, speed.byteTime, speed.bound)
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// joinsThroughLinks compares two clusters whose links take byteTime for a byte. Bound is the target for the ratio of their times.
func joinsThroughLinks(ctx context.Context, c Config, db database, speed string, byteTime time.Duration, bound float64) (rows []report.Row, err error) {
	clusters, sent := []*daemons{{name: "never compressed"}, {name: fletch}}, make([]atomic.Int64, 2)
	ctx, cancel := context.WithCancel(ctx)
	var links sync.WaitGroup
	defer func() {
		err = errors.Join(err, clusters[0].stop(), clusters[1].stop())
		cancel()
		links.Wait()
	}()
	for i, d := range clusters {
		d.advertise = func(worker string) (string, error) {
			l := &link{worker: worker, byteTime: byteTime, plain: i == 0, sent: &sent[i], running: &links}
			return l.listen(ctx)
		}
		if err := d.start(ctx, c); err != nil {
			return nil, err
		}
	}
	builder := localCluster{program: clusters[0].program, dir: clusters[0].dir}
	plugin, err := builder.benchPlugin(ctx, c, path.Base(tpchWorkload.job))
	if err != nil {
		return nil, err
	}
	judge := contest.Answer{Want: path.Join(clusters[0].dir, "answer.csv"), Floats: db.floats}
	for i, n := range largeJoins {
		query := []string{"--query", number(n)}
		if err := duck(ctx, c, "tpch", db.dir, judge.Want, query...); err != nil {
			return rows, err
		}
		var contestants []contest.Contestant
		for _, d := range clusters {
			contestant := d.contestant(plugin, db.dir)
			args := contestant.Args
			contestant.Args = func(output string) []string { return append(args(output), query...) }
			contestants = append(contestants, contestant)
		}
		both, err := timeOnly(ctx, c, contest.Contest{
			Name: fmt.Sprintf("%s, Q%d, %s", db.name, n, speed), Rounds: c.Rounds, Judge: judge, Contestants: contestants,
			NoWarmUp: i > 0, // the first query has sent the plugin, and DuckDB has just read the tables
		})
		if err != nil {
			return rows, err
		}
		both[1].Targets = []report.Target{report.AtMost("time of "+clusters[0].name, both[1].Seconds/both[0].Seconds, bound, "times")}
		both[1].Notes = []string{fmt.Sprintf("sends %.2f times the bytes", float64(sent[1].Swap(0))/float64(sent[0].Swap(0)))}
		rows = append(rows, both...)
	}
	return rows, nil
}

// link is a proxy in front of a worker. All responses share its bandwidth.
type link struct {
	worker   string
	byteTime time.Duration
	plain    bool // it drops Accept-Encoding from requests
	sent     *atomic.Int64
	running  *sync.WaitGroup
	mu       struct {
		sync.Mutex
		free time.Time // when all that has been sent will have passed
	}
}

// listen returns the link's address. It serves until ctx ends.
func (l *link) listen(ctx context.Context) (string, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	l.running.Go(func() {
		<-ctx.Done()
		listener.Close() //nolint:errcheck // nothing was written
	})
	l.running.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			l.running.Go(func() { l.relay(ctx, client) })
		}
	})
	return listener.Addr().String(), nil
}

// relay connects a client with the worker until one of them hangs up. Requests have no body.
func (l *link) relay(ctx context.Context, client net.Conn) {
	defer client.Close()
	worker, err := new(net.Dialer).DialContext(ctx, "tcp", l.worker)
	if err != nil {
		return
	}
	l.running.Go(func() {
		defer worker.Close()
		to := bufio.NewWriter(worker)
		for from := bufio.NewReader(client); ; {
			line, err := from.ReadString('\n')
			if !l.plain || !strings.HasPrefix(line, "Accept-Encoding:") {
				to.WriteString(line) //nolint:errcheck // Flush reports it
			}
			if err != nil || line == "\r\n" && to.Flush() != nil {
				return
			}
		}
	})
	for err == nil {
		var n int64
		n, err = io.CopyN(client, worker, 64<<10) // within the kernel, because the proxy shares the cores with the workers
		l.sent.Add(n)
		time.Sleep(l.reserve(n))
	}
}

// reserve returns how long to wait after n bytes. The link may catch up a little, because sleeping takes longer than it should.
func (l *link) reserve(n int64) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if earliest := time.Now().Add(-time.Millisecond); l.mu.free.Before(earliest) {
		l.mu.free = earliest
	}
	l.mu.free = l.mu.free.Add(time.Duration(n) * l.byteTime)
	return time.Until(l.mu.free)
}
