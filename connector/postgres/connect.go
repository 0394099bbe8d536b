package postgres

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"fletch/connector"
)

const (
	// taskPatience is how long a task waits for a server that is restarting or full, because a task's attempts are used up sooner. Steps
	// don't wait: the engine repeats them, and a wrong address must be reported at once.
	taskPatience   = 2 * time.Minute
	connectTimeout = 10 * time.Second
	closeTimeout   = 2 * time.Second
	minIdleTimeout = 2 * time.Second
	maxIdleTimeout = time.Hour
	bufferBytes    = 64 << 10
)

// These find a password in the user information of a URL, even if it has unescaped punctuation, and among parameters or keywords.
var (
	userPassword = regexp.MustCompile(`^[^/=]*//[^/]*:([^/]*|[^=]*)@`)
	keyPassword  = regexp.MustCompile(`(?i)password\s*=`)
)

// checkURL refuses a URL with a password. It does not parse the URL as a connection does, because that depends on the environment.
func checkURL(text string) error {
	unescaped, err := url.PathUnescape(text)
	if err != nil {
		unescaped = text
	}
	if !userPassword.MatchString(text) && !keyPassword.MatchString(unescaped) {
		return nil
	}
	return errors.New("the URL has a password, and a job's arguments are stored in clear text: " +
		"remove it, and use --secret-env PGPASSWORD, ~/.pgpass or a service file")
}

// session is a connection that serves one transaction. All settings are local to that transaction.
type session struct{ *pgx.Conn }

// begin connects and starts a transaction with the given statements. It tries for as long as its patience lasts. The caller must close
// the session, which rolls back what is not committed.
func begin(ctx context.Context, url string, patience time.Duration, statements string) (session, error) {
	config, err := configure(url)
	if err != nil {
		return session{}, err
	}
	deadline := time.Now().Add(patience)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		s, err := tryBegin(ctx, config, statements)
		if err == nil || isPermanent(err) || !time.Now().Before(deadline) {
			return s, classify(err)
		}
		if err := sleep(ctx, pause/2+rand.N(pause/2)); err != nil {
			return session{}, err
		}
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// background runs f in a goroutine. stop cancels f's context, and waits until f has returned.
func background(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

func configure(url string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		if parse, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
			parse.ConnString = "URL" // a malformed one may have a password in any place
		}
		return nil, connector.Permanent(err)
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, connectTimeout)
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "fletch")
	config.RuntimeParams["client_encoding"] = "UTF8"
	config.DefaultQueryExecMode = pgx.QueryExecModeDescribeExec // no statement runs often, and binary results need the extended protocol
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		return pgproto3.NewFrontend(bufio.NewReaderSize(r, bufferBytes), w)
	}
	return config, nil
}

func tryBegin(ctx context.Context, config *pgx.ConnConfig, statements string) (session, error) {
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return session{}, err
	}
	s := session{conn}
	// Limits that a server sets for interactive clients would end every large job. Keepalives release the locks of a machine that has vanished.
	statements += "; SET LOCAL statement_timeout = 0; SET LOCAL tcp_keepalives_idle = 60; SET LOCAL tcp_keepalives_interval = 10"
	if s.version() >= 17 {
		statements += "; SET LOCAL transaction_timeout = 0"
	}
	if _, err := s.Exec(ctx, statements); err != nil {
		s.close()
		return session{}, err
	}
	return s, nil
}

// transact calls f in a transaction, and commits that durably. It is READ COMMITTED, so a statement after a lock sees what the previous owner
// of the lock has done.
func (s *sink) transact(ctx context.Context, patience time.Duration, f func(session) error) error {
	tx, err := begin(ctx, s.url, patience, `BEGIN ISOLATION LEVEL READ COMMITTED, READ WRITE; `+s.limitIdling(0)+`;
		SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'; `+markWriter)
	if err != nil {
		return err
	}
	defer tx.close()
	if err = f(tx); err == nil {
		_, err = tx.Exec(ctx, "COMMIT")
	}
	return classify(err)
}

// limitIdling returns statements that make the server end the transaction about a term after this process has stopped, or its locks would
// block all later tries. The time to send a parameter counts as idle, so each MiB of the largest one adds a second. A server that can't send
// the notices of a trigger does not count as idle.
func (s *sink) limitIdling(parameterBytes int) string {
	term := max(cmp.Or(time.Duration(s.term.Load()), defaultTerm), minIdleTimeout)
	limit := min(term+time.Duration(parameterBytes>>20)*time.Second, maxIdleTimeout)
	return fmt.Sprintf("SET LOCAL idle_in_transaction_session_timeout = %d; SET LOCAL client_min_messages = error", limit.Milliseconds())
}

// version returns the server's major version, or 0 if it does not say.
func (s session) version() (major int) {
	if _, err := fmt.Sscanf(s.PgConn().ParameterStatus("server_version"), "%d", &major); err != nil {
		return 0
	}
	return major
}

// close waits until pgx has cancelled a statement whose context has ended. Otherwise the process might exit first.
func (s session) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	s.Close(ctx) //nolint:errcheck // the transaction's outcome is known, and a server may hang up before TLS has said goodbye
	select {
	case <-s.PgConn().CleanupDone():
	case <-ctx.Done():
	}
}

// rows starts a query. If that fails, reading the rows returns the error.
func (s session) rows(ctx context.Context, sql string, args ...any) pgx.Rows {
	rows, _ := s.Query(ctx, sql, args...) //nolint:errcheck // pgx repeats it in rows.Err
	return rows
}

// list returns the first column of a query's rows.
func list[V any](ctx context.Context, s session, sql string, args ...any) ([]V, error) {
	return pgx.CollectRows(s.rows(ctx, sql, args...), pgx.RowTo[V])
}

// structs returns the rows of a query, which has a column for each field of V.
func structs[V any](ctx context.Context, s session, sql string, args ...any) ([]V, error) {
	return pgx.CollectRows(s.rows(ctx, sql, args...), pgx.RowToStructByPos[V])
}

func quote(name string) string { return pgx.Identifier{name}.Sanitize() }

// literal returns a text as a constant in SQL. An E string does not depend on settings.
func literal(text string) string {
	return "E'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(text) + "'"
}

// commentOn returns a statement that sets a table's comment. COMMENT takes no parameters.
func commentOn(table, text string) string {
	return "COMMENT ON TABLE " + table + " IS " + literal(text)
}
