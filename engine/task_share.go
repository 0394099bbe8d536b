package engine

// Share returns how many bytes of memory the task is guaranteed, for its source, its operators and its sinks together. A source may size its
// buffers by it. It changes when other jobs begin or end, so the records must not depend on it.
func (t *Task) Share() int64 { return t.task.Share.Sure() }
