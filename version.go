package fletch

// Version is the semantic version of Fletch. CONTRIBUTING.md says when to raise it.
const Version = "1.11.0"
