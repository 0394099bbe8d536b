version: v2
plugins:
  - local: [go, tool, -modfile=../../../tools/go.mod, protoc-gen-go]
    out: .
    opt: module=fletch/internal/cluster/api
  - local: [go, tool, -modfile=../../../tools/go.mod, protoc-gen-go-grpc]
    out: .
    opt: module=fletch/internal/cluster/api
