package gs

import (
	"cmp"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/transport"
)

// maxErrorBytes is how much of the text of an error is read.
const maxErrorBytes = 64 << 10

// apiError is an error response.
type apiError struct {
	status  int
	code    string // such as forbidden in the JSON API and NoSuchUpload in the XML API
	message string
}

func (e *apiError) Error() string { return e.message }

// readAPIError parses an error response, which may come from either API or from a proxy.
func readAPIError(r *http.Response) *apiError {
	e := &apiError{status: r.StatusCode}
	text, _ := io.ReadAll(io.LimitReader(r.Body, maxErrorBytes)) //nolint:errcheck // the status says enough if the text is cut
	var inJSON struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	var inXML struct {
		Code, Message, Details string
	}
	if json.Unmarshal(text, &inJSON) == nil {
		e.message = inJSON.Error.Message
		for _, one := range inJSON.Error.Errors {
			e.code = one.Reason
		}
	} else if xml.Unmarshal(text, &inXML) == nil {
		e.code, e.message = inXML.Code, inXML.Message
		if inXML.Details != "" {
			e.message += " " + inXML.Details
		}
	}
	e.message = redact(cmp.Or(e.message, r.Status))
	return e
}

// secret matches what may be a token or a key.
var secret = regexp.MustCompile(`[\w.~+=-]{60,}`)

// redact removes possible secrets from an untrusted text, and shortens it.
func redact(text string) string {
	const most = 1000
	text = secret.ReplaceAllString(text, "(hidden)") // before the text is cut, which could leave the beginning of a secret
	if len(text) > most {
		text = text[:most] + "..."
	}
	return text
}

// isTransient reports whether a retry may succeed. Some rate limits use the same status as missing permissions.
func (e *apiError) isTransient() bool {
	return transport.IsTransientStatus(e.status) || slices.Contains([]string{"rateLimitExceeded", "userRateLimitExceeded"}, e.code)
}

// isRefusal reports whether new credentials may help.
func isRefusal(err error) bool {
	e, ok := errors.AsType[*apiError](err)
	return ok && !e.isTransient() && (e.status == http.StatusUnauthorized || e.status == http.StatusForbidden)
}

// explain adds advice to the error of a request.
func (c *client) explain(r request, err error) error {
	if err == nil {
		return nil
	}
	name := "gs://" + c.bucket + "/" + r.key
	e, ok := errors.AsType[*apiError](err)
	if !ok || e.isTransient() {
		return fmt.Errorf("%s: %w", name, err)
	}
	switch {
	case e.status == http.StatusNotFound && (r.absent == nil || e.code == "NoSuchBucket"):
		return fault.Permanentf("gs://%s: there is no such bucket: check its name", c.bucket)
	case e.status == http.StatusNotFound:
		return fmt.Errorf("%s: %w", name, r.absent)
	case e.status == http.StatusPreconditionFailed:
		return fmt.Errorf("%s: %w", name, object.ErrChanged)
	case e.status == http.StatusBadRequest && strings.Contains(strings.ToLower(e.message), "requester pays"): // the JSON API has no code for it
		return fault.Permanentf("%s: the bucket charges those who use it (%w): name the project that pays, as in gs://%s/dir?billing_project=ID", name, e, c.bucket)
	case e.status == http.StatusUnauthorized && c.credentials == nil:
		return fault.Permanentf("%s: not everybody may do this (%w): leave out anonymous=true, so that Fletch uses your credentials", name, e)
	case e.status == http.StatusUnauthorized:
		return fault.OfMachine(fault.Permanentf("%s: the store does not accept the credentials (%w): %s", name, e, logIn))
	case e.status == http.StatusForbidden && c.billingProject != "":
		return fault.Permanentf("%s: refused (%w): this needs %s on the bucket, and serviceusage.services.use on the project %s", name, e, r.right, c.billingProject)
	case e.status == http.StatusForbidden:
		return fault.Permanentf("%s: refused (%w): this needs %s on the bucket", name, e, r.right)
	}
	return fault.Permanentf("%s: the store answers %d: %w", name, e.status, e)
}

// What requests need, in messages.
const (
	reader    = " (as in the role Storage Object Viewer)"
	writer    = " (as in the role Storage Object User)"
	mayList   = "storage.objects.list" + reader
	mayRead   = "storage.objects.get" + reader
	mayWrite  = "storage.objects.create, and storage.objects.delete to replace an object" + writer
	mayDelete = "storage.objects.delete" + writer
	mayUpload = "storage.objects.create and storage.multipartUploads.create" + writer
)
