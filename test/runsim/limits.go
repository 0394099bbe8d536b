package runsim

// isUntraceable reports whether the facts include changes that each leave a trace, but together leave none. What has
// both another name and another content is something else.
func (w *world) isUntraceable() bool {
	isEmptied := w.happened("remove") || w.happened("empty-backup") && w.happened("restore")
	isReplaced := isEmptied || w.happened("restore", refresh)
	isBehind := isEmptied || w.setup.Has("replace") && w.happened("restore", "rollback")

	looksLikeNewInput := w.happened("relocate") && isReplaced && w.happened(downstreamJob)
	looksLikeNewOutput := w.happened("relocate") && isBehind && !readsNewFiles(w.setup)
	// A plain load takes no fingerprints, and a store keeps no times.
	hasMovedInStore := w.setup.Has("remote-input") && w.happened("archive", "remount")
	looksLikeNewJob := w.happened("rename") && hasMovedInStore && w.happened(load, refresh)
	isOthersInput := w.happened("inside") && w.happened(secondJob) // which does not read it, and so may write there
	readsShortFileLater := w.setup.Has("daily") && w.happened("longer") && w.happened("remove", "restore", "rollback")
	return looksLikeNewInput || looksLikeNewOutput || looksLikeNewJob || isOthersInput || readsShortFileLater
}
