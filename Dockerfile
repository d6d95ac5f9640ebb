# An image that holds only the binary and root certificates:
#
#   docker build -t rainsql --build-arg VERSION=v1.2.3 .
#   docker run --rm -v "$PWD:/work" rainsql -c "FROM './visits.csv' LIMIT 5"
#   docker run --rm -it -v "$PWD:/work" -v rainsql:/data rainsql
# Local paths are relative to /work, the file store is in the volume /data, and queries spill to
# /tmp.
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
WORKDIR /src
ENV GOTOOLCHAIN=auto
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG TARGETOS
ARG TARGETARCH
ARG VERSION=
RUN CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH \
    go build -trimpath -buildvcs=false -tags grpcnotrace,arrow_json_stdlib -ldflags "-s -w -X main.version=$VERSION" -o /system/usr/bin/rainsql ./cmd/rainsql \
 && mkdir -p /user/data /user/work /user/tmp \
 && chmod 1777 /user/tmp

# https:// and s3:// need root certificates. Time zones are embedded in the binary.
FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /system/ /
COPY --from=build --chown=65532:65532 /user/ /
ENV XDG_DATA_HOME=/data HOME=/data
USER 65532:65532
WORKDIR /work
VOLUME /data
ENTRYPOINT ["/usr/bin/rainsql"]
