module github.com/rainsql/rainsql

go 1.26.8

require (
	charm.land/bubbletea/v2 v2.1.1 // the prompt's terminal: redraws only changed cells, and releases the terminal while a statement runs
	github.com/alecthomas/participle/v2 v2.1.4 // parses statements and verbs, with the grammar in the tags of the AST types
	github.com/andybalholm/brotli v1.2.3 // pure Go, bounded in memory
	github.com/anishathalye/porcupine v1.3.1 // tests: checks linearizability
	github.com/apache/arrow-go/v18 v18.8.0 // columnar memory format; v17 panicked on damaged files
	github.com/aws/aws-sdk-go-v2 v1.51.1 // signs requests to object stores; the full S3 client would add 0.7 ms to startup
	github.com/aws/aws-sdk-go-v2/config v1.34.2 // parses the profiles in ~/.aws
	github.com/aws/aws-sdk-go-v2/credentials v1.22.2 // roles, SSO, web identity and containers; the modules below are its clients
	github.com/aws/aws-sdk-go-v2/feature/ec2/imds v1.20.16
	github.com/aws/aws-sdk-go-v2/service/signin v1.16.2
	github.com/aws/aws-sdk-go-v2/service/sso v1.41.2
	github.com/aws/aws-sdk-go-v2/service/ssooidc v1.46.2
	github.com/aws/aws-sdk-go-v2/service/sts v1.57.2
	github.com/aws/smithy-go v1.31.2
	github.com/bmatcuk/doublestar/v4 v4.10.4 // globs with ** and braces, over any file system
	github.com/bufbuild/protocompile v0.14.1 // compiles the Protobuf schemas of a schema registry, in pure Go
	github.com/clipperhouse/displaywidth v0.11.0
	github.com/clipperhouse/uax29/v2 v2.7.0
	github.com/creack/pty v1.1.24
	github.com/fxamacker/cbor/v2 v2.10.0 // log entries and snapshots: strict, bounded, deterministic; JSON would double the size of an append
	github.com/google/nftables v0.3.0
	github.com/hanwen/go-fuse/v2 v2.12.1
	github.com/hashicorp/go-hclog v1.6.3
	github.com/hashicorp/go-immutable-radix/v2 v2.1.0 // backs internal/persistent: an immutable sorted tree with free snapshots
	github.com/hashicorp/go-msgpack/v2 v2.1.5
	github.com/hashicorp/go-sockaddr v1.0.7
	github.com/hashicorp/golang-lru/v2 v2.0.7 // its simplelru, which internal/lru bounds by cost
	github.com/hashicorp/memberlist v0.7.0
	github.com/hashicorp/raft v1.8.0 // Raft, with pre-vote; proven in Consul and Nomad
	github.com/hashicorp/raft-boltdb/v2 v2.3.0 // 2.3.1 imports go-metrics/compat, which go-metrics 0.7.0 no longer has: take the release after it. A replace would break go install
	github.com/hashicorp/serf v0.11.0 // membership: heals after long partitions, where bare memberlist stayed split
	github.com/hinshun/vt10x v0.0.0-20220301184237-5011da428d02 // tests: terminal emulator. Unchanged since 2022, but complete enough
	github.com/jackc/pglogrepl v0.0.0-20251213150135-2e8d0df862c1 // decodes PostgreSQL's logical replication messages; from the author of pgx
	github.com/jackc/pgx/v5 v5.13.0 // pgconn connects to PostgreSQL, and pgproto3 encodes the messages of our own server
	github.com/klauspost/compress v1.20.5 // gzip, zstd, snappy: pure Go, bounded in memory, the fastest
	github.com/pelletier/go-toml/v2 v2.4.3 // the server's configuration file: strict, without dependencies
	github.com/pierrec/lz4/v4 v4.1.34 // pure Go, bounded in memory
	github.com/prometheus/client_model v0.6.3
	github.com/prometheus/common v0.72.0 // tests read /metrics with it; client_golang would add 0.8 ms to startup
	github.com/spf13/cobra v1.10.2 // commands, flags and completion, as in kubectl
	github.com/spf13/pflag v1.0.9
	github.com/twmb/avro v1.11.0 // decodes Avro messages without code generation; from the author of franz-go
	github.com/twmb/franz-go v1.22.4 // Kafka client in pure Go, with transactions
	github.com/twmb/franz-go/pkg/kadm v1.20.1
	github.com/twmb/franz-go/pkg/kfake v0.0.0-20260918054303-01f206a7e32c // tests: an in-process Kafka broker
	github.com/twmb/franz-go/pkg/kmsg v1.15.2
	github.com/twmb/franz-go/pkg/sr v1.9.0
	github.com/ulikunitz/xz v0.5.18 // pure Go, bounded in memory
	github.com/vishvananda/netlink v1.3.1
	github.com/vishvananda/netns v0.0.5
	github.com/yuin/goldmark v1.8.7 // tests compare terminal/manual with it; linking it would add 1.4 ms to startup
	github.com/zeebo/xxh3 v1.1.0 // stable, fast string hash; already a dependency of Arrow
	go.etcd.io/bbolt v1.4.3
	go.uber.org/goleak v1.3.0 // tests: a goroutine left behind fails them
	go.uber.org/zap v1.28.0 // logs: structured, silent by default
	go.yaml.in/yaml/v3 v3.0.5 // tests: parses the files in deploy
	golang.org/x/sync v0.23.0
	golang.org/x/sys v0.48.0
	golang.org/x/term v0.46.0
	golang.org/x/text v0.42.0
	google.golang.org/grpc v1.85.0 // requests: deadlines and multiplexing. The Makefile builds it with grpcnotrace
	google.golang.org/protobuf v1.36.12
	gopkg.in/natefinch/lumberjack.v2 v2.2.1 // rotated log files: small, and unchanged because it is complete
)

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
	github.com/jackc/pgio v1.0.0 // indirect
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

// npm packages may contain Go files.
ignore node_modules
