package browser

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"fletch/test/harness"
)

// tab is a page in a browser of its own.
type tab struct {
	t   *testing.T
	ctx context.Context //nolint:containedctx // chromedp knows the browser by it
}

// open opens an address. The test fails if the page reports an error, which it also does for what its content policy forbids.
func open(t *testing.T, address string) *tab {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium does not start as root otherwise
	}
	ctx, stop := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, cancel := chromedp.NewContext(ctx)
	b := &tab{t, ctx}
	var console sync.WaitGroup
	var complaints []string
	t.Cleanup(func() {
		if t.Failed() {
			text, err := chromedp.Run(ctx, chromedp.Evaluate[string]("document.body.innerText"))
			t.Logf("the page says (%v):\n%s", err, text)
		}
		cancel()
		stop()
		console.Wait()
		if len(complaints) > 0 {
			t.Errorf("the browser complains:\n%s", strings.Join(complaints, "\n"))
		}
	})
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start Chromium, which these tests need (Debian has it as package chromium): %v", err)
	}
	messages := chromedp.Console(ctx)
	console.Go(func() {
		for m, err := range messages {
			if err != nil {
				return
			}
			if (m.IsException() || m.Type == "error") && m.Source != "network" { // an answer may be that something is missing
				complaints = append(complaints, m.String())
			}
		}
	})
	b.do(chromedp.EmulateViewport(1300, 900), chromedp.Navigate(address))
	return b
}

// do does something with the page.
func (b *tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, harness.Timeout)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatal(err)
	}
}

// text returns what the page shows.
func (b *tab) text() string {
	b.t.Helper()
	text, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.body.innerText"))
	harness.Must(b.t, err)
	return text
}

// sees waits until the page shows texts that match the patterns.
func (b *tab) sees(patterns ...string) {
	b.t.Helper()
	for _, pattern := range patterns {
		wanted := regexp.MustCompile("(?is)" + pattern)
		harness.Await(b.t, func() error {
			if !wanted.MatchString(b.text()) {
				return fmt.Errorf("the page does not show %q", pattern)
			}
			return nil
		})
	}
}

// holds waits until an expression in JavaScript is true.
func (b *tab) holds(expression string) {
	b.t.Helper()
	harness.Eventually(b.t, expression, func() bool {
		is, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](expression))
		harness.Must(b.t, err)
		return is
	})
}

// click clicks on an element.
func (b *tab) click(selector string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.CSS(selector)))
}

// follow clicks on a link by its text.
func (b *tab) follow(text string) {
	b.t.Helper()
	b.sees(regexp.QuoteMeta(text))
	// The pointer could miss it, because rows move when jobs begin and end.
	b.holds(fmt.Sprintf("[...document.links].some((a) => a.textContent.includes(%q) && !a.click())", text))
}
