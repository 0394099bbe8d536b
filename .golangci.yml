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
    # test/layers checks which of our packages may import what.
    depguard:
      rules:
        everywhere:
          list-mode: lax
          deny:
            - { pkg: io/ioutil, desc: "use io and os" }
            - { pkg: math/rand$, desc: "use math/rand/v2" }
            - { pkg: github.com/pkg/errors, desc: "use errors and fmt.Errorf" }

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
          msg: use internal/base/sys/vfs
        - pattern: ^os\.(Link|Symlink|Rename|Remove|RemoveAll|Truncate|Chmod|Chown|Lchown|Chtimes)$
          msg: use internal/base/sys/vfs
        - pattern: ^(unix|syscall)\.(Open|Creat|Mkdir|Link|Symlink|Readlink|Rename|Unlink|Rmdir|Access|Faccess)(at2?)?$
          msg: use internal/base/sys/vfs
        - pattern: ^(unix|syscall)\.(Statx?|[FL]stat(at)?|(C|[FL]c)h(mod|own)(at)?|(T|Ft)runcate|Utime\w*|\w+xattr)$
          msg: use internal/base/sys/vfs
        - pattern: ^(unix|syscall)\.(Flock|FcntlFlock|Fsync|Fdatasync|Sync\w*|Getdents|ReadDirent)$
          msg: use internal/base/sys/vfs
        - pattern: ^(filepath\.(Walk|WalkDir|Glob|EvalSymlinks)|vfs\.OpenRegularOS|flock\.\w+|durable\.(Read|Write))$
          msg: use internal/base/sys/vfs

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
        text: use internal/base/sys/vfs
        path-except: ^(internal/(driver/(commit|rerun)|base/(files|coord/lease))/|format/internal/table(sink)?/)
      - linters: [forbidigo]
        text: use internal/base/sys/vfs
        path: ^internal/base/files/(object|storagetest)/
      - linters: [forbidigo]
        text: time arrives as an argument
        path-except: ^(master/(state|schedule|lead)|internal/(driver/control/planlog|base/coord/outcome)|test/sim)/
      - linters: [forbidigo]
        text: the plan describes the stages
        path-except: ^master/(state|schedule)/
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
