package replica

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"fletch/internal/cluster/api"
)

// PreamblePrefix starts a connection from another master's replica. The rest of the line is api.Protocol
// and the identity of the cluster. The other side answers with a line before raft sends anything:
//
//	FLETCH-RAFT/<protocol> <cluster> <generation, unless it is zero>\n
//	OK <ID of the answering master> <last index of its log, once that is read>\n
//	NO <why>\n
const PreamblePrefix = "FLETCH-RAFT/"

const (
	maxLine         = 512 // bytes of the preamble or its answer
	preambleTimeout = 10 * time.Second
)

// refusedError means that the other side does not belong to this cluster.
type refusedError struct{ why string }

func (e *refusedError) Error() string { return "refused: " + e.why }

// sendPreamble sends the preamble. It returns the ID of the answering master and the last index of its log, or -1.
func sendPreamble(conn net.Conn, cluster string, generation uint64, deadline time.Time) (id string, last int64, err error) {
	if generation > 0 {
		cluster += " " + strconv.FormatUint(generation, 10)
	}
	if err := conn.SetDeadline(deadline); err != nil {
		return "", -1, err
	}
	if _, err := fmt.Fprintf(conn, "%s%d %s\n", PreamblePrefix, api.Protocol, cluster); err != nil {
		return "", -1, fmt.Errorf("send the preamble: %w", err)
	}
	line, err := readLine(conn)
	if err != nil {
		return "", -1, fmt.Errorf("read the answer to the preamble: %w", err)
	}
	verdict, rest, _ := strings.Cut(line, " ")
	switch verdict {
	case "OK":
		id, index, _ := strings.Cut(rest, " ")
		last, err := strconv.ParseInt(index, 10, 64)
		if err != nil {
			last = -1
		}
		return id, last, conn.SetDeadline(time.Time{})
	case "NO":
		return "", -1, &refusedError{why: rest}
	}
	return "", -1, errors.New("the answer is not that of a fletch master")
}

// answerPreamble reads the preamble of a connection and answers it. self is what this master says about itself. If the
// connection is refused, the error says why.
func answerPreamble(conn net.Conn, cluster, self string, admit func(generation uint64) error, deadline time.Time) error {
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	line, err := readLine(conn)
	if err != nil {
		return fmt.Errorf("read the preamble: %w", err)
	}
	if err := checkPreamble(line, cluster, admit); err != nil {
		_, sent := fmt.Fprintf(conn, "NO %s\n", err)
		return errors.Join(err, sent)
	}
	if _, err := fmt.Fprintf(conn, "OK %s\n", self); err != nil {
		return fmt.Errorf("answer the preamble: %w", err)
	}
	return conn.SetDeadline(time.Time{})
}

// checkPreamble checks that a preamble belongs to this cluster.
func checkPreamble(line, cluster string, admit func(generation uint64) error) error {
	rest, ok := strings.CutPrefix(line, PreamblePrefix)
	if !ok {
		return errors.New("it does not start like a connection from a master")
	}
	protocol, theirs, _ := strings.Cut(rest, " ")
	if protocol != strconv.Itoa(api.Protocol) {
		return fmt.Errorf("it has protocol %.20q, and this master has protocol %d: "+
			"stop all masters, and start them with the same version of fletch", protocol, api.Protocol)
	}
	theirs, number, restored := strings.Cut(theirs, " ")
	if theirs != cluster {
		return fmt.Errorf("it belongs to cluster %.*q, and this master to %q", maxName, theirs, cluster)
	}
	if !restored {
		return admit(0)
	}
	generation, err := strconv.ParseUint(number, 10, 63)
	if err != nil || generation == 0 {
		return fmt.Errorf("%.30q is not the generation of a cluster", number)
	}
	return admit(generation)
}

// readLine reads up to a newline, but not a byte more, because the rest belongs to raft.
func readLine(conn net.Conn) (string, error) {
	var line []byte
	for b := make([]byte, 1); ; {
		if _, err := io.ReadFull(conn, b); err != nil {
			return "", err
		}
		if b[0] == '\n' {
			return string(line), nil
		}
		if line = append(line, b[0]); len(line) > maxLine {
			return "", fmt.Errorf("no end within %d bytes", maxLine)
		}
	}
}
