version: "2"

run:
  timeout: 90m # in .ci/run, the linters get processor time only when the tests leave some
  build-tags: [machines, integration, libraries, soak, spark, stores]

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - fatcontext
    - forbidigo
    - gocritic
    - godox
    - govet
    - ineffassign
    - intrange
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign

  settings:
    # What may import what, after ARCHITECTURE.md. A rule lists the packages of this module that a folder may import and
    # denies the others; what is allowed or denied includes the packages below it. Tests may import more.
    depguard:
      rules:
        everywhere:
          list-mode: lax
          deny:
            - { pkg: io/ioutil, desc: "use io and os" }
            - { pkg: math/rand$, desc: "use math/rand/v2" }
            - { pkg: github.com/pkg/errors, desc: "use errors and fmt.Errorf" }
        below-commands:
          list-mode: lax
          files: ["!**/cmd/**", "!$test"]
          deny:
            - { pkg: log$, desc: "return the error; the top logs it, with log/slog" }
            - { pkg: github.com/urfave/cli, desc: "flags end in cmd: pass a Config" }
        fault:
          list-mode: lax
          files: ["${config-path}/fault/**", "!$test"]
          allow: [fletch/fault]
          deny:
            - { pkg: fletch, desc: "fault imports the standard library alone" }
        oracle:
          list-mode: lax
          files: ["${config-path}/test/runsim/internal/oracle/**"]
          deny:
            - { pkg: fletch, desc: "the oracle must share no mistake with the code that it judges" }
        failpoint:
          list-mode: lax
          files: ["${config-path}/internal/failpoint/**", "!$test"]
          allow: [fletch/internal/flock, fletch/internal/failpoint]
          deny:
            - { pkg: fletch, desc: "whatever may crash passes failpoints: they know nothing of it" }
        outcome:
          list-mode: lax
          files: ["${config-path}/internal/commit/outcome/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "masters link outcome, so it imports the standard library alone" }
        ratelimit:
          list-mode: lax
          files: ["${config-path}/internal/ratelimit/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "ratelimit imports the standard library alone" }
        plan:
          list-mode: lax
          files: ["${config-path}/engine/plan/**", "${config-path}/internal/plan/**", "${config-path}/internal/planner/**", "!$test"]
          allow: [fletch/internal/timetext, fletch/internal/units, fletch/fault, fletch/engine/plan/where, fletch/internal/plan]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
            - { pkg: "net", desc: "plan is pure" }
            - { pkg: "os", desc: "plan is pure" }
        frozen:
          list-mode: lax
          files: ["${config-path}/internal/planner/frozen/**", "${config-path}/engine/plan/**", "${config-path}/internal/plan/**", "${config-path}/internal/planner/*.go", "!$test"]
          deny:
            - { pkg: fletch/internal/planner/current, desc: "old logs are applied with this code, so it must not depend on today's rules" }
        batch:
          list-mode: lax
          files: ["${config-path}/engine/batch/**", "!$test"]
          allow: [fletch/internal/bufpool, fletch/internal/convert, fletch/fault, fletch/engine/batch, fletch/engine/internal/layout]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
        coro:
          list-mode: lax
          files: ["${config-path}/engine/coro/**", "!$test"]
          allow: [fletch/fault, fletch/engine/coro]
          deny:
            - { pkg: fletch, desc: "plan, batch and coro import neither each other nor what is built on them" }
        budget:
          list-mode: lax
          files: ["${config-path}/engine/budget/**", "!$test"]
          allow: [fletch/internal/units, fletch/fault, fletch/engine/coro, fletch/engine/budget]
          deny:
            - { pkg: fletch, desc: "the accountant knows bytes and coroutines, not what they are for" }
        exec:
          list-mode: lax
          files: ["${config-path}/engine/exec/**", "!$test"]
          allow: [fletch/internal/ratelimit, fletch/internal/warning, fletch/internal/keyset, fletch/fault, fletch/engine/plan, fletch/internal/plan$, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/engine/internal/layout, fletch/engine/exec, fletch/internal/mask]
          deny:
            - { pkg: fletch, desc: "exec is built on plan, batch, coro and budget alone; worker/attempt plugs the rest in" }
        operators:
          list-mode: lax
          files: ["${config-path}/engine/internal/operator/**", "!$test"]
          allow: [fletch/internal/bufpool, fletch/internal/subprocess, fletch/internal/backoff, fletch/internal/ratelimit, fletch/internal/keyset, fletch/fault, fletch/engine/plan, fletch/internal/plan$, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/engine/internal/layout, fletch/engine/internal/field, fletch/engine/exec, fletch/engine/internal/operator]
          deny:
            - { pkg: fletch, desc: "operators are built on exec and what is below it; package engine declares them" }
        optest:
          list-mode: lax
          files: ["!$test"]
          deny:
            - { pkg: fletch/engine/internal/operator/optest, desc: "only tests import it" }
        engine:
          list-mode: lax
          files: ["${config-path}/engine/*.go", "!$test"]
          allow: [fletch/internal/convert, fletch/internal/plan$, fletch/fault, fletch/engine]
          deny:
            - { pkg: fletch, desc: "the engine knows no format, storage, shuffle or cluster; they are built on it or plugged in" }
        layout:
          list-mode: lax
          files: ["${config-path}/engine/internal/layout/**", "!$test"]
          deny:
            - { pkg: fletch, desc: "layout imports the standard library alone" }
        aggregates:
          list-mode: lax
          files: ["${config-path}/engine/agg/**", "${config-path}/engine/internal/**", "!${config-path}/engine/internal/operator/**", "!$test"]
          allow: [fletch/internal/convert, fletch/engine/batch, fletch/engine/exec, fletch/engine/internal, fletch/engine/agg$]
          deny:
            - { pkg: fletch, desc: "these describe fields and folds; package engine makes operators of them" }
        libraries:
          list-mode: lax
          files: ["${config-path}/engine/graph/**", "${config-path}/engine/minhash/**", "!$test"]
          allow: [fletch/engine$, fletch/engine/batch$, fletch/engine/graph$]
          deny:
            - { pkg: fletch, desc: "these libraries use only what a job can use" }
        sketches:
          list-mode: lax
          files: ["!${config-path}/engine/agg/sketch/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: fletch/engine/agg/sketch, desc: "only jobs that use sketches link their libraries" }
            - { pkg: github.com/axiomhq/hyperloglog, desc: "only jobs that use sketches link their libraries" }
            - { pkg: github.com/DataDog/sketches-go, desc: "only jobs that use sketches link their libraries" }
        pgx:
          list-mode: lax
          files: ["!${config-path}/connector/postgres/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: fletch/connector/postgres, desc: "only jobs that use PostgreSQL link its driver" }
            - { pkg: github.com/jackc, desc: "only jobs that use PostgreSQL link its driver" }
        tables:
          list-mode: lax
          files: ["!${config-path}/format/iceberg/**", "!${config-path}/format/delta/**", "!${config-path}/format/internal/table/**", "!${config-path}/format/internal/tablesink/**", "!${config-path}/cmd/fletch/internal/inspect/**", "!${config-path}/examples/**", "!${config-path}/bench/**", "!${config-path}/test/tables/**", "!${config-path}/test/runsim/**", "!$test"]
          deny:
            - { pkg: fletch/format/iceberg, desc: "only jobs that use tables link their code" }
            - { pkg: fletch/format/delta, desc: "only jobs that use tables link their code" }
            - { pkg: fletch/format/internal/table$, desc: "only jobs that use tables link their code" }
            - { pkg: github.com/RoaringBitmap, desc: "only jobs that use tables link their libraries" }
        avro:
          list-mode: lax
          files: ["!${config-path}/format/iceberg/**", "!${config-path}/bench/**", "!$test"]
          deny:
            - { pkg: github.com/twmb/avro, desc: "only jobs that use Iceberg link Avro" }
        postgres:
          list-mode: lax
          files: ["${config-path}/connector/postgres/**", "!$test"]
          allow: [fletch/connector$, fletch/engine$]
          deny:
            - { pkg: fletch, desc: "this connector proves that the public interface is enough" }
        protobuf:
          list-mode: lax
          files: ["${config-path}/engine/protobuf/**", "!$test"]
          allow: [fletch/internal/convert]
          deny:
            - { pkg: fletch, desc: "protobuf supplies conversions; batch and the formats use them" }
        shuffle:
          list-mode: lax
          files: ["${config-path}/shuffle/**", "!$test"]
          allow: [fletch/internal/bufpool, fletch/internal/backoff, fletch/internal/regular, fletch/fault, fletch/engine/plan, fletch/engine/batch, fletch/engine/coro, fletch/engine/budget, fletch/shuffle]
          deny:
            - { pkg: fletch, desc: "the shuffle and the engine meet in worker/attempt" }
        shuffle-small:
          list-mode: lax
          files: ["${config-path}/shuffle/*.go", "!$test"]
          deny:
            - { pkg: "net", desc: "shuffle/transfer has the network: every job's plugin carries this package" }
        storage:
          list-mode: lax
          files: ["${config-path}/storage/**", "!$test"]
          allow: [fletch/internal/commit/manifest, fletch/internal/commit/consumed, fletch/internal/commit/ledger, fletch/internal/commit/newfiles, fletch/internal/lease, fletch/internal/plan$, fletch/internal/outage, fletch/internal/backoff, fletch/internal/vfs$, fletch/internal/failpoint, fletch/internal/durable, fletch/internal/readcount, fletch/internal/stamps, fletch/internal/fileurl, fletch/internal/suspect, fletch/internal/vended, fletch/fault, fletch/engine/plan, fletch/storage]
          deny:
            - { pkg: fletch, desc: "storage moves bytes: it knows no records and nothing that is built on it" }
        storage-small:
          list-mode: lax
          files: ["${config-path}/storage/*.go", "${config-path}/storage/content/**", "!$test"]
          deny:
            - { pkg: "net", desc: "storage/object and the packages of the stores have the network: every job's plugin carries this package" }
        format:
          list-mode: lax
          files: ["${config-path}/format/**", "${config-path}/internal/probe/**", "!$test"]
          allow: [fletch/internal/bufpool, fletch/internal/probe, fletch/connector$, fletch/internal/subprocess, fletch/internal/backoff, fletch/internal/dirstore, fletch/internal/vfs$, fletch/internal/plan$, fletch/internal/convert, fletch/internal/keyset, fletch/internal/mask, fletch/internal/vended, fletch/internal/stamps, fletch/internal/fileurl, fletch/internal/suspect, fletch/internal/timetext, fletch/internal/units, fletch/fault, fletch/engine, fletch/storage, fletch/format]
          deny:
            - { pkg: fletch, desc: "a format is built on engine and storage" }
        connector:
          list-mode: lax
          files: ["${config-path}/connector/*.go", "!$test"]
          allow: [fletch/internal/lease, fletch/internal/plan$, fletch/fault, fletch/engine]
          deny:
            - { pkg: fletch, desc: "package connector is built on the engine alone; internal/commit/steps calls what it declares" }
        connectortest:
          list-mode: lax
          files: ["${config-path}/connector/connectortest/**", "!$test"]
          allow: [fletch/fault, fletch/engine$, fletch/engine/batch$, fletch/connector$, fletch/local$]
          deny:
            - { pkg: fletch, desc: "the conformance test runs in users' modules, on the public packages" }
        saved:
          list-mode: lax
          files: ["${config-path}/worker/internal/saved/**", "!$test"]
          allow: [fletch/fault, fletch/engine/batch, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "saved results are batches in a folder: every job's plugin carries this package" }
            - { pkg: "net", desc: "the packages of the stores have the network" }
        checkpoint:
          list-mode: lax
          files: ["${config-path}/internal/checkpoint/**", "!$test"]
          allow: [fletch/fault, fletch/engine/batch, fletch/internal/plan$, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "checkpoints are frames in a folder: every job's plugin carries this package" }
        attempt:
          list-mode: lax
          files: ["${config-path}/worker/attempt/**", "!$test"]
          allow: [fletch/internal/checkpoint, fletch/internal/ratelimit, fletch/internal/readcount, fletch/internal/suspect, fletch/worker/internal/saved, fletch/internal/failpoint, fletch/internal/machine, fletch/internal/plan$, fletch/internal/planner$, fletch/fault, fletch/engine, fletch/shuffle, fletch/storage, fletch/worker/attempt]
          deny:
            - { pkg: fletch, desc: "an attempt joins engine, shuffle and storage, and knows nothing above" }
        worker:
          list-mode: lax
          files: ["${config-path}/worker/**", "${config-path}/internal/commit/**", "${config-path}/internal/checkpoint/**", "${config-path}/cmd/fletch/internal/checkpoints/**", "!$test"]
          allow: [fletch/internal/commit, fletch/internal/checkpoint, fletch/internal/dirstore, fletch/internal/vfs$, fletch/internal/fileurl, fletch/internal/suspect, fletch/internal/lease, fletch/internal/outage, fletch/internal/ratelimit, fletch/internal/readcount, fletch/internal/backoff, fletch/internal/flock, fletch/internal/failpoint, fletch/internal/logtext, fletch/internal/machine, fletch/internal/regular, fletch/internal/durable, fletch/internal/queue, fletch/internal/trust, fletch/internal/plan$, fletch/internal/planner$, fletch/internal/planner/current, fletch/fault, fletch/engine, fletch/shuffle, fletch/storage, fletch/plugins$, fletch/serve, fletch/worker, fletch/api, fletch/report, fletch/internal/mask, fletch/internal/shipped, fletch/internal/credentials, fletch/internal/units]
          deny:
            - { pkg: fletch, desc: "master and worker meet in api" }
        master:
          list-mode: lax
          files: ["${config-path}/master/**", "${config-path}/internal/advice/**", "${config-path}/internal/planning/**", "!$test"]
          allow: [fletch/internal/commit/outcome, fletch/internal/advice, fletch/internal/planning, fletch/internal/kube, fletch/internal/machine, fletch/internal/outage, fletch/internal/ratelimit, fletch/internal/units, fletch/internal/backoff, fletch/internal/flock, fletch/internal/durable, fletch/internal/failpoint, fletch/internal/logtext, fletch/internal/queue, fletch/internal/trust, fletch/fault, fletch/internal/plan$, fletch/internal/planner, fletch/report, fletch/dashboard, fletch/plugins$, fletch/serve, fletch/master, fletch/api]
          deny:
            - { pkg: fletch, desc: "the master sees plans, never a worker's code or a record" }
            - { pkg: "plugin", desc: "the master never opens a plugin" }
            - { pkg: "github.com/apache/arrow", desc: "the master never sees a record" }
        decisions:
          list-mode: lax
          files: ["${config-path}/master/state/**", "${config-path}/master/schedule/**", "${config-path}/master/lead/**", "${config-path}/internal/planning/**", "!$test"]
          allow: [fletch/internal/commit/outcome, fletch/internal/outage, fletch/internal/ratelimit, fletch/internal/units, fletch/fault, fletch/internal/plan$, fletch/internal/planner, fletch/internal/planning, fletch/master/state, fletch/master/schedule, fletch/master/view, fletch/api]
          deny:
            - { pkg: fletch, desc: "the replicated state and the scheduler know no other part of the master" }
            - { pkg: "net", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "os", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "math/rand", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "crypto/rand", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "io/fs", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "sync", desc: "this package is pure: facts and time arrive as arguments" }
            - { pkg: "golang.org/x/sync", desc: "this package is pure: facts and time arrive as arguments" }
        one-planner:
          list-mode: lax
          files: ["${config-path}/master/**", "${config-path}/internal/advice/**", "!${config-path}/master/state/legacy.go", "!$test"]
          deny:
            - { pkg: fletch/internal/planner, desc: "the leader plans in internal/planning, and its commands carry the results" }
        no-planner:
          list-mode: lax
          files: ["${config-path}/master/state/**", "${config-path}/master/schedule/**", "${config-path}/master/replica/**", "${config-path}/master/journal/**", "!$test"]
          allow: [fletch/internal/planner/frozen]
          deny:
            - { pkg: fletch/internal/planning, desc: "applying a command must not depend on the build" }
            - { pkg: fletch/internal/planner, desc: "only the frozen rules may decide what a command does" }
        local:
          list-mode: lax
          files: ["${config-path}/local/**", "!$test"]
          allow: [fletch/internal/commit/outcome, fletch/internal/commit/rerun, fletch/internal/lease, fletch/internal/failpoint, fletch/internal/advice, fletch/internal/outage, fletch/internal/units, fletch/internal/ratelimit, fletch/internal/plan$, fletch/internal/planner$, fletch/internal/planning, fletch/fault, fletch/engine, fletch/report, fletch/shuffle, fletch/storage, fletch/internal/backoff, fletch/internal/commit/steps, fletch/worker/attempt, fletch/master/state, fletch/master/schedule, fletch/master/view, fletch/master/journal, fletch/internal/logtext, fletch/internal/machine, fletch/internal/spelling, fletch/internal/terminal, fletch/local, fletch/internal/mask, fletch/internal/vfs$]
          deny:
            - { pkg: fletch, desc: "local is the engine without a cluster" }
            - { pkg: "github.com/urfave/cli", desc: "local stays small, as every job's plugin carries it" }
            - { pkg: "google.golang.org/grpc", desc: "local stays small, as every job's plugin carries it" }
            - { pkg: "github.com/hashicorp/raft", desc: "local stays small, as every job's plugin carries it" }
        simulator:
          list-mode: lax
          files: ["${config-path}/test/sim/**", "!$test"]
          allow: [fletch/internal/ratelimit, fletch/fault, fletch/internal/plan$, fletch/internal/planning, fletch/master/state, fletch/master/schedule, fletch/master/lead, fletch/master/journal, fletch/api]
          deny:
            - { pkg: fletch, desc: "the simulator runs what decides, and simulates the rest" }
            - { pkg: "net", desc: "a schedule follows from its seed alone" }
            - { pkg: "os", desc: "a schedule follows from its seed alone" }
            - { pkg: "sync", desc: "a schedule follows from its seed alone" }
        plugins:
          list-mode: lax
          files: ["${config-path}/plugins/**", "!${config-path}/plugins/open/**", "!${config-path}/plugins/host/**", "!$test"]
          allow: [fletch/internal/failpoint, fletch/internal/durable, fletch$, fletch/fault, fletch/plugins$, fletch/plugins/source]
          deny:
            - { pkg: fletch, desc: "plugins knows how jobs are built, not what they do; plugins/open, plugins/host and internal/describe run their code" }
        describe:
          list-mode: lax
          files: ["${config-path}/internal/describe/**", "!$test"]
          allow: [fletch/internal/backoff, fletch/internal/credentials, fletch/internal/machine, fletch/internal/mask, fletch/internal/plan$, fletch/fault, fletch/engine$, fletch/storage$, fletch/api]
          deny:
            - { pkg: fletch, desc: "describe asks a job for its graph, and knows nothing of clients, masters or workers" }
        opening:
          list-mode: lax
          files: ["!**/plugins/open/**", "!$test"]
          deny:
            - { pkg: plugin$, desc: "plugins/open opens plugins" }
        api:
          list-mode: lax
          files: ["${config-path}/api/**", "!$test"]
          allow: [fletch/internal/outage, fletch/internal/ratelimit, fletch/internal/trust, fletch/internal/warning, fletch/fault, fletch/engine/plan/where, fletch/internal/plan$, fletch/report, fletch/api, fletch/internal/mask]
          deny:
            - { pkg: fletch, desc: "messages mirror plans, reports and failures; who sends them is above" }
        serve:
          list-mode: lax
          files: ["${config-path}/serve/**", "!$test"]
          allow: [fletch/serve, fletch/internal/trust]
          deny:
            - { pkg: fletch, desc: "serve knows ports, not what is said there" }
        report:
          list-mode: lax
          files: ["${config-path}/report/**", "!$test"]
          allow: [fletch/internal/units, fletch/internal/terminal, fletch/internal/warning, fletch/internal/plan$, fletch/fault, fletch/engine/plan, fletch/report]
          deny:
            - { pkg: fletch, desc: "a report is made from facts, not by what runs the job" }
        client:
          list-mode: lax
          files: ["${config-path}/client/**", "${config-path}/internal/upload/**", "!$test"]
          allow: [fletch/internal/upload, fletch/internal/commit/rerun, fletch/internal/backoff, fletch/internal/trust, fletch/internal/plan$, fletch/fault, fletch/engine/plan, fletch/report, fletch/client, fletch/api, fletch/internal/shipped, fletch/internal/mask, fletch/internal/describe, fletch/plugins$, fletch/storage$]
          deny:
            - { pkg: fletch, desc: "a client knows the masters' api and the files of jobs, not how masters and workers work" }

    errcheck:
      check-blank: true
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln

    errorlint:
      errorf-multi: true

    # The clock, for the packages that take time as an argument; the operators of a graph, for the state and the scheduler;
    # file operations, for the code of inputs and commits (see exclusions).
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|Sleep|After|AfterFunc|Tick|NewTimer|NewTicker)$
          msg: time arrives as an argument
        - pattern: ^(plan\.(Graph\.\w+|Node\b.*|Stage\.(Inputs|Reads))|(plan\.Stage|plan\.Spec|state\.Stage)\.(MakesCalls|Without))$
          msg: the plan describes the stages
        - pattern: ^os\.(Open\w*|Create\w*|Mkdir\w*|Read(File|Dir|link)|WriteFile|Stat|Lstat|SameFile|DirFS|CopyFS)$
          msg: use internal/vfs
        - pattern: ^os\.(Link|Symlink|Rename|Remove|RemoveAll|Truncate|Chmod|Chown|Lchown|Chtimes)$
          msg: use internal/vfs
        - pattern: ^(unix|syscall)\.(Open|Creat|Mkdir|Link|Symlink|Readlink|Rename|Unlink|Rmdir|Access|Faccess)(at2?)?$
          msg: use internal/vfs
        - pattern: ^(unix|syscall)\.(Statx?|[FL]stat(at)?|(C|[FL]c)h(mod|own)(at)?|(T|Ft)runcate|Utime\w*|\w+xattr)$
          msg: use internal/vfs
        - pattern: ^(unix|syscall)\.(Flock|FcntlFlock|Fsync|Fdatasync|Sync\w*|Getdents|ReadDirent)$
          msg: use internal/vfs
        - pattern: ^(filepath\.(Walk|WalkDir|Glob|EvalSymlinks)|regular\.Open|flock\.\w+|durable\.(Read|Write))$
          msg: use internal/vfs

    gocritic:
      disabled-checks:
        - appendAssign # a capped copy is often meant
        - captLocal
        - dupSubExpr # x != x finds NaN
        - exitAfterDefer
        - ifElseChain
        - singleCaseSwitch

    godox:
      keywords: [TODO, FIXME, XXX, HACK]

    govet:
      enable: [nilness, unusedwrite]

    modernize:
      disable: [slicesclip]

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: waitgroup-by-value

  exclusions:
    rules:
      # What is deferred closes files that were read; a written file's Close is checked where it stands.
      - linters: [errcheck]
        source: defer .*\.Close\(\)
      - linters: [forbidigo]
        text: use internal/vfs
        path-except: ^(storage/[^/]+$|internal/(commit|checkpoint|dirstore|lease)/|format/internal/table(sink)?/)
      - linters: [forbidigo]
        text: time arrives as an argument
        path-except: ^(master/(state|schedule|lead)|internal/(planning|commit/outcome)|test/sim)/
      - linters: [forbidigo]
        text: the plan describes the stages
        path-except: ^master/(state|schedule)/
      - linters: [forbidigo]
        text: the plan describes the stages
        path: ^master/state/legacy\.go$
      # These are the job's name, its settings, and what was found of its earlier runs.
      - linters: [forbidigo]
        text: "`(j\\.Graph|l\\.job\\.Graph|g)\\.(Job|Checkpoints|Earlier|Run|KeepsRecord|Published|StoredOf)`"
      - linters: [forbidigo]
        path: _test\.go$
      # A test drops what it doesn't look at, and compares errors that nothing wraps.
      - linters: [errcheck, errorlint, noctx, unparam]
        path: _test\.go$
      - linters: [revive]
        text: unused-parameter
        path: _test\.go$

formatters:
  enable:
    - gofmt
    - goimports
  settings:
    goimports:
      local-prefixes: [fletch]
