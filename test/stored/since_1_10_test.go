package stored

import "fletch/format/sink"

func init() {
	outputs["manifest"] = fileOutput(workDir+"shared", fileContent("shared/_SUCCESS"), sink.CommitByManifest())
}
