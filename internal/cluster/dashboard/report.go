package dashboard

import (
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"strings"

	"fletch/internal/driver/control/advice"
)

// place is where the journal goes into the page.
const place = "<!-- journal -->"

// Report writes a job's page as one file, which needs neither a cluster nor a network. It has the whole journal in it, and the advice.
// If the journal can't be read at all, it writes nothing.
func Report(w io.Writer, journal io.Reader) error {
	lines := bufio.NewReader(journal)
	if _, err := lines.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read the job's journal: %w", err)
	}
	style := asset("style.css")
	policy := fmt.Sprintf("default-src 'none'; script-src '%s'; style-src '%s'; img-src data:", hash(script()), hash(style))
	// All parts but the journal are embedded in this program, and the journal is base64.
	page := render(parts{
		Policy: template.HTML(`<meta http-equiv="Content-Security-Policy" content="` + policy + "\">\n"), //nolint:gosec // see above
		Style:  template.HTML("<style>" + style + "</style>"),                                            //nolint:gosec // see above
		Data:   `<script type="text/plain" id="journal">` + place + "</script>",
		Script: template.HTML("<script>" + script() + "</script>"), //nolint:gosec // see above
	})
	before, after, _ := strings.Cut(page, place)
	out := bufio.NewWriter(w)
	if _, err := out.WriteString(before); err != nil {
		return err
	}
	text := base64.NewEncoder(base64.StdEncoding, out)
	z := gzip.NewWriter(text)
	var history advice.History
	if _, err := io.Copy(io.MultiWriter(z, &history), lines); err != nil {
		return fmt.Errorf("read the job's journal: %w", err)
	}
	if err := errors.Join(z.Close(), text.Close()); err != nil {
		return err
	}
	list, wallTime := history.Advise(nil)
	if err := errors.Join(nextScript(out, "advice", list), nextScript(out, "wall-time", wallTime)); err != nil {
		return err
	}
	if _, err := out.WriteString(after); err != nil {
		return err
	}
	return out.Flush()
}

// nextScript ends a script element, and begins one with a value. The encoder escapes <, so no text can end that element.
func nextScript(w io.Writer, id string, value any) error {
	_, err := fmt.Fprintf(w, `</script><script type="application/json" id=%q>`, id)
	return errors.Join(err, json.NewEncoder(w).Encode(value))
}

// hash returns the hash of a text for a Content-Security-Policy.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}
