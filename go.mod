module github.com/rainsql/rainsql

go 1.26.8

require (
	charm.land/bubbletea/v2 v2.1.1 // the prompt's terminal: sends only the cells that changed, and lets go of the terminal while a statement runs
	github.com/alecthomas/participle/v2 v2.1.4 // statements and verbs: the grammar stands beside the ast it fills
	github.com/andybalholm/brotli v1.2.3 // pure Go, bounded in memory
	github.com/anishathalye/porcupine v1.3.1 // tests: whether a history is linearizable
	github.com/apache/arrow-go/v18 v18.8.0 // columns in memory. v17 panicked on damaged files
	github.com/aws/aws-sdk-go-v2 v1.51.1 // signs requests to object stores; clients for all of S3 would cost every query 0.7 ms at its start
	github.com/aws/aws-sdk-go-v2/config v1.34.2 // parses the profiles in ~/.aws
	github.com/aws/aws-sdk-go-v2/credentials v1.22.2 // roles, SSO, web identity and containers; the modules below are its clients
	github.com/aws/aws-sdk-go-v2/feature/ec2/imds v1.20.16
	github.com/aws/aws-sdk-go-v2/service/signin v1.16.2
	github.com/aws/aws-sdk-go-v2/service/sso v1.41.2
	github.com/aws/aws-sdk-go-v2/service/ssooidc v1.46.2
	github.com/aws/aws-sdk-go-v2/service/sts v1.57.2
	github.com/aws/smithy-go v1.31.2
	github.com/bmatcuk/doublestar/v4 v4.10.4 // patterns of files: ** and braces, over any tree of names
	github.com/clipperhouse/displaywidth v0.11.0
	github.com/clipperhouse/uax29/v2 v2.7.0
	github.com/creack/pty v1.1.24
	github.com/fxamacker/cbor/v2 v2.10.0 // log entries and snapshots: strict, bounded, deterministic; JSON would double the size of an append
	github.com/google/nftables v0.3.0
	github.com/hanwen/go-fuse/v2 v2.12.1
	github.com/hashicorp/go-hclog v1.6.3
	github.com/hashicorp/go-immutable-radix/v2 v2.1.0 // behind internal/persistent: a sorted tree of which a snapshot is a pointer
	github.com/hashicorp/go-sockaddr v1.0.7
	github.com/hashicorp/golang-lru/v2 v2.0.7 // its simplelru, which internal/lru bounds by cost
	github.com/hashicorp/memberlist v0.7.0
	github.com/hashicorp/raft v1.8.0 // the cluster's log: pre-vote, and years in Consul and Nomad; a log of our own would be one more thing to trust
	github.com/hashicorp/raft-boltdb/v2 v2.3.0 // 2.3.1 imports go-metrics/compat, which go-metrics 0.7.0 no longer has: take the release after it. A replace would break go install
	github.com/hashicorp/serf v0.11.0 // membership: heals after long partitions, where bare memberlist stayed split
	github.com/hinshun/vt10x v0.0.0-20220301184237-5011da428d02 // tests: the screen. Unchanged since 2022, but complete enough
	github.com/jackc/pgx/v5 v5.13.0 // messages of PostgreSQL's protocol: its pgproto3 alone, which does nothing at the start; tests ask with its client
	github.com/klauspost/compress v1.20.3 // gzip, zstd, snappy: pure Go, bounded in memory, the fastest
	github.com/pelletier/go-toml/v2 v2.4.3 // the server's file: strict, without dependencies
	github.com/pierrec/lz4/v4 v4.1.29 // pure Go, bounded in memory
	github.com/prometheus/client_model v0.6.3
	github.com/prometheus/common v0.72.0 // tests read /metrics with it; client_golang would cost every query 0.8 ms at its start
	github.com/spf13/cobra v1.10.2 // commands, flags and completion, as known from kubectl and consul
	github.com/spf13/pflag v1.0.9
	github.com/ulikunitz/xz v0.5.18 // pure Go, bounded in memory
	github.com/vishvananda/netlink v1.3.1
	github.com/vishvananda/netns v0.0.5
	github.com/yuin/goldmark v1.8.7 // tests hold terminal/manual to it; loading it would cost every query 1.4 ms
	github.com/zeebo/xxh3 v1.1.0 // the fixed hash of text: fast, stable, and among Arrow's dependencies
	go.etcd.io/bbolt v1.4.3
	go.uber.org/goleak v1.3.0 // tests: a goroutine left behind fails them
	go.uber.org/zap v1.28.0 // logs: structured, silent by default
	go.yaml.in/yaml/v3 v3.0.5 // tests: the files of deploy
	golang.org/x/sync v0.23.0
	golang.org/x/sys v0.48.0
	golang.org/x/term v0.46.0
	golang.org/x/text v0.42.0
	google.golang.org/grpc v1.85.0 // requests: deadlines and multiplexing. The Makefile builds it with grpcnotrace
	google.golang.org/protobuf v1.36.12
	gopkg.in/natefinch/lumberjack.v2 v2.2.1 // rotated log files: small, and unchanged because it is complete
)

require github.com/hashicorp/go-msgpack/v2 v2.1.5

require (
	github.com/apache/thrift v0.24.0 // indirect
	github.com/armon/go-metrics v0.4.1 // indirect
	github.com/aws/aws-sdk-go-v2/internal/configsources v1.5.19 // indirect
	github.com/aws/aws-sdk-go-v2/internal/endpoints/v2 v2.8.19 // indirect
	github.com/aws/aws-sdk-go-v2/internal/v4a v1.5.19 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/accept-encoding v1.13.31 // indirect
	github.com/aws/aws-sdk-go-v2/service/internal/presigned-url v1.14.19 // indirect
	github.com/boltdb/bolt v1.3.1 // indirect
	github.com/cespare/xxhash/v2 v2.3.0 // indirect
	github.com/charmbracelet/colorprofile v0.4.3 // indirect
	github.com/charmbracelet/ultraviolet v0.0.0-20261008173134-6b8d4baf91b4 // indirect
	github.com/charmbracelet/x/ansi v0.11.9 // indirect
	github.com/charmbracelet/x/term v0.2.2 // indirect
	github.com/charmbracelet/x/termios v0.1.1 // indirect
	github.com/charmbracelet/x/windows v0.2.2 // indirect
	github.com/fatih/color v1.16.0 // indirect
	github.com/goccy/go-json v0.10.6 // indirect
	github.com/google/btree v1.1.3 // indirect
	github.com/google/flatbuffers v25.12.19+incompatible // indirect
	github.com/google/go-cmp v0.7.0 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.3.1 // indirect
	github.com/hashicorp/go-metrics v0.7.0 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/hashicorp/golang-lru v1.0.2 // indirect
	github.com/inconshreveable/mousetrap v1.1.0 // indirect
	github.com/jackc/pgpassfile v1.0.0 // indirect
	github.com/jackc/pgservicefile v0.0.0-20240606120523-5a60cdf6a761 // indirect
	github.com/klauspost/cpuid/v2 v2.4.0 // indirect
	github.com/lucasb-eyer/go-colorful v1.4.1 // indirect
	github.com/mattn/go-colorable v0.1.13 // indirect
	github.com/mattn/go-isatty v0.0.24 // indirect
	github.com/mattn/go-runewidth v0.0.30 // indirect
	github.com/mdlayher/netlink v1.7.3-0.20250113171957-fbb4dce95f42 // indirect
	github.com/mdlayher/socket v0.5.0 // indirect
	github.com/miekg/dns v1.1.73 // indirect
	github.com/muesli/cancelreader v0.2.2 // indirect
	github.com/munnerz/goautoneg v0.0.0-20191010083416-a7dc8b61c822 // indirect
	github.com/rivo/uniseg v0.4.7 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	github.com/x448/float16 v0.8.4 // indirect
	github.com/xo/terminfo v1.0.0 // indirect
	go.uber.org/multierr v1.10.0 // indirect
	golang.org/x/exp v0.0.0-20260112195511-716be5621a96 // indirect
	golang.org/x/net v0.60.0 // indirect
	google.golang.org/genproto/googleapis/rpc v0.0.0-20260817212433-ac3dfec99bb1 // indirect
)

// Packages of npm may have Go files.
ignore node_modules
