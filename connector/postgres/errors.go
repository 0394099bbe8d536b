package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"fletch/connector"
	"fletch/fault"
)

// The SQLSTATE classes and codes that get a treatment of their own.
const (
	classData         = "22"
	codeForeignKey    = "23503"
	codeBadPassword   = "28P01"
	codeNoPrivilege   = "42501"
	codeCardinality   = "21000"
	codeSyntax        = "42601"
	codeNoOperator    = "42883"
	codeNoTable       = "42P01"
	codeInvalidName   = "42602"
	codeNoUniqueIndex = "42P10"
	codeNoConnection  = "53300"
	codeLockTimeout   = "55P03"
)

// transient has the classes and codes of the errors that another try may fix.
var transient = []string{
	"08",    // connection
	"25006", // read-only transaction, as during a failover
	"25P03", // idle in a transaction for too long
	"40",    // deadlock, serialization failure
	"53",    // too many connections, no memory, no space
	"55006", // object in use
	"55P03", // lock timeout
	"57",    // shutdown, start, cancellation
	"58",    // input and output
	"XX000", // internal error, such as a concurrent update of the catalog
}

// code returns the SQLSTATE of an error, or "" if it is not from the server.
func code(err error) string {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.Code
	}
	return ""
}

// isPermanent reports whether the server has refused something that it would refuse again.
func isPermanent(err error) bool {
	c := code(err)
	return c != "" && !slices.ContainsFunc(transient, func(prefix string) bool { return strings.HasPrefix(c, prefix) })
}

// classify marks a permanent error of the server, and adds the details that name the column or the key.
func classify(err error) error {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		for _, detail := range []string{server.Detail, server.Where} {
			if detail != "" {
				err = fmt.Errorf("%w: %.300s", err, detail)
			}
		}
	}
	if code(err) == codeBadPassword {
		err = fmt.Errorf("%w: check PGPASSWORD (on a cluster, pass --secret-env PGPASSWORD) or ~/.pgpass", err)
	}
	if code(err) == codeNoConnection {
		return fmt.Errorf("%w: the job needs at least two connections for each Read and one for each Write", err)
	}
	if isPermanent(err) {
		return connector.Permanent(err)
	}
	return err
}

// refusal is a permanent error that this package has found.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// refuse returns a permanent error.
func refuse(format string, args ...any) error {
	return connector.Permanent(refusal{fmt.Errorf(format, args...)})
}

// stopf returns the refusal of a commit whose rows might not be right.
func stopf(format string, args ...any) error { return fault.Stop(refusal{fmt.Errorf(format, args...)}) }
