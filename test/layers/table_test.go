// Package layers checks what may import what. ARCHITECTURE.md gives the reasons.
package layers

// layers lists the layers from the bottom up. A package belongs to the layer that has its nearest directory, so a new
// package needs no entry. It may import its own layer, common, and the layers and /directories in the last column.
// Tests may import anything.
var layers = []layer{
	{"common", "fault internal/base/text internal/base/diag/tally", ""},
	{"system", "internal/base/sys internal/base/auth internal/base/coord internal/base/diag", ""},
	{"data", "internal/base/data engine/batch", ""},
	{"runtime", "engine/coro internal/base/data/budget", ""},
	{"plan", "internal/base/plan engine/plan", ""},
	{"files", "internal/base/files", "plan"},
	{"storage", "storage " + fileAccess, "system plan files"},
	{"shuffle", "shuffle", "system data runtime plan"},
	{"exec", "engine/exec", "system data runtime plan"},
	{"operators", "engine/internal", "system data runtime plan exec"},
	{"engine", "engine", "data runtime plan exec operators"},
	{"connector", "connector", "system data runtime plan exec engine"},
	{"report", "report internal/driver/render", "plan /internal/base/diag"},
	{"commit", "internal/driver/commit", "system data plan files storage exec report"},
	{"format", "format internal/driver/probe", "system data runtime plan files storage exec engine connector"},
	{"attempt", "worker/attempt worker/internal", "system data runtime plan files storage shuffle exec /internal/driver/commit/checkpoint"},
	{"state", "master/state master/schedule internal/driver/control/view internal/driver/control/journal", "system plan report"},
	{"control", "internal/driver/control", "system plan report state"},
	{"api", "internal/cluster/api", "system plan report"},
	{"serve", "internal/cluster/serve", "system"},
	{"plugins", ". internal/cluster/plugins", "system"},
	{"submit", "internal/cluster/submit internal/driver/rerun client", "system plan storage /engine$ report api plugins"},
	{"local", "local", "system data runtime plan storage shuffle exec engine report commit attempt state control /internal/driver/rerun"},
	{"worker", "worker", "system runtime plan storage shuffle exec engine report commit attempt api serve plugins /internal/cluster/submit/jobfiles /internal/cluster/submit/describe"},
	{"master", "master internal/cluster/dashboard", "system plan report state control api serve plugins"},
	{"libraries", "engine/graph engine/minhash connector/postgres connector/connectortest", "/engine$ /internal/base/data/batch$ /connector$ /local$"},
	{"programs", "cmd examples bench test packaging tools", "*"},
}

// bans narrows the layers. A path includes those below it unless it ends in $, and a later -path is an exception.
var bans = []ban{
	// The tree.
	{"base is below the engine", "internal/base", "fletch -fletch/internal/base -fletch/fault -fletch/engine/coro"},
	{"a local job needs no cluster", "internal/driver local", "fletch/internal/cluster"},

	// Determinism.
	{"decisions are pure", pure, "net os io/fs sync math/rand crypto/rand golang.org/x/sync " + impure},
	{"a simulation follows from its seed", "test/sim", "net os sync " + impure + " -fletch/internal/driver/control/journal"},
	{"plans are pure", "internal/base/plan engine/plan", "net os"},
	{"it has no dependencies", "fault$ internal/base/coord/outcome internal/base/coord/ratelimit internal/base/data/layout " + oracle, "fletch"},
	{"the leader plans in planlog", "* " + planners, "fletch/internal/base/plan/planner"},
	{"masters use internal/base/plan", "master internal/driver/control internal/cluster/api", "fletch/engine/plan$"},
	{"the state never plans", "master/state master/internal/replica", "fletch/internal/driver/control"},

	// Separation of duties.
	{"masters never see a record", "master internal/driver/control", "github.com/apache/arrow"},
	{"cmd/internal/open opens plugins", "* -cmd/internal/open", "plugin"},
	{"pass a Config and return errors", "* -cmd -bench/cmd", "log$ github.com/urfave/cli"},
	{"only tests use it", "* -test", "fletch/engine/internal/operator/optest fletch/internal/base/sys/vfs/memfs fletch/internal/base/plan/plantest"},
	{"only tests use it", "* -test", "fletch/internal/base/sys/vfs/hookfs"},

	// A job links only what it uses.
	{"every job links it", "local shuffle$ storage$ worker/internal " + fileAccess + " -internal/base/files/object " + ofStores,
		"net google.golang.org/grpc github.com/hashicorp/raft"},
	{"it links TLS", inEveryJob, "fletch/internal/base/auth/trust fletch/internal/base/auth/catalogcreds fletch/internal/base/sys/kube"},
	{optional, "client internal worker/internal -worker/internal/spill " + ofStores, stores + " fletch/shuffle"},
	{optional, "engine connector/postgres", "fletch/local"},
	{optional, "* -engine/agg/sketch " + jobs, "fletch/engine/agg/sketch github.com/axiomhq github.com/DataDog"},
	{optional, "* -connector/postgres " + jobs, "fletch/connector/postgres github.com/jackc"},
	{optional, "* -format/protoio " + jobs, "fletch/format/protoio fletch/engine/protobuf"},
	{optional, "* -format/iceberg", "github.com/twmb/avro"},
	{optional, "* " + tableUsers, "fletch/format/iceberg fletch/format/delta fletch/format/internal/table github.com/RoaringBitmap"},
}

const (
	optional = "only the jobs that use it may link it"

	jobs   = "-examples -bench"
	oracle = "test/runsim/internal/oracle" // it must share no mistake with the code that it judges, nor may its tests
	pure   = "master/state master/schedule master/lead internal/driver/control/planlog internal/base/diag/tally internal/base/diag/vote"

	// Every job links the protocol of stores, because it also commits outputs on file systems.
	stores = `fletch/storage -fletch/storage$ fletch/internal/base/files/storagetest
		fletch/internal/base/files/object -fletch/internal/base/files/object$ -fletch/internal/base/files/object/retry`
	// ofStores are the exceptions that only the stores and tests link.
	ofStores = "-internal/base/files/object/transport -internal/base/files/object/objecttest -internal/base/files/storagetest"

	// fileAccess are the packages of internal/base/files that touch files. The others only encode and decide.
	fileAccess = `internal/base/files/localfs internal/base/files/tempdir internal/base/files/provider internal/base/files/pathname
		internal/base/files/content internal/base/files/glob internal/base/files/tablecheck internal/base/files/listing internal/base/files/jobinput
		internal/base/files/partfile internal/base/files/dirmerge internal/base/files/leases internal/base/files/publish
		internal/base/files/object internal/base/files/storagetest`

	inEveryJob = "engine local shuffle$ storage$ worker/attempt worker/internal internal/base internal/driver " + ofStores

	impure = `fletch -fletch/fault -fletch/internal/cluster/api -fletch/internal/base/text -fletch/internal/base/plan -fletch/internal/driver/control/planlog
		-fletch/master/state -fletch/master/schedule -fletch/master/lead -fletch/internal/driver/control/view
		-fletch/internal/base/coord/outcome -fletch/internal/base/coord/ratelimit -fletch/internal/base/diag/outage -fletch/internal/base/diag/tally
		-fletch/internal/base/diag/vote`

	planners = `-internal/base/plan -internal/driver/control/planlog -internal/driver/commit/steps -local -worker/attempt`

	tableUsers = jobs + ` -format/iceberg -format/delta -format/internal/table -format/internal/tablesink
		-cmd/fletch/internal/inspect -test/tables -test/runsim`
)
