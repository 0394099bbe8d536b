package dashboard

import "net/http"

// Page serves the page's files. The page asks for everything else below api/v1/, as docs/reference/api.md describes it.
func Page() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", file("text/html; charset=utf-8", func() string {
		return render(parts{
			Style:      `<link rel="stylesheet" href="style.css">`,
			Navigation: `<nav aria-label="pages"><a href="#/">Jobs</a><a href="#/cluster">Cluster</a></nav>`,
			Script:     `<script src="page.js"></script>`,
		})
	}))
	mux.Handle("GET /style.css", file("text/css; charset=utf-8", func() string { return asset("style.css") }))
	mux.Handle("GET /page.js", file("text/javascript; charset=utf-8", script))
	return mux
}

// policy allows the page to use what the master itself serves, and nothing else. No other page can contain it.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

func file(kind string, content func() string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		h := w.Header()
		h.Set("Content-Type", kind)
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("Cache-Control", "no-cache") // an upgrade replaces all files at once
		w.Write([]byte(content()))         //nolint:errcheck // the browser has gone
	}
}
