# Build from the repository root:
#   docker build -f deploy/Dockerfile -t escapement-service .
ARG GO_IMAGE=docker.io/library/golang:1.26
# Shell commands need an image that has a shell, such as debian:stable-slim.
ARG BASE_IMAGE=scratch

FROM ${GO_IMAGE} AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /out/ ./examples/service ./cmd/escapement \
    && mkdir -p /writable/data /writable/backups /writable/tmp \
    && chmod 1777 /writable/tmp

FROM ${BASE_IMAGE}
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/ /usr/bin/
COPY --from=build --chown=65532:65532 /writable/ /
USER 65532:65532
# DATA_DIR is a subdirectory, so that recovery can create a sibling on the volume.
ENV PATH=/usr/local/bin:/usr/bin:/bin HTTP_ADDR=:8080 DATA_DIR=/data/scheduler ESCAPEMENT_URL=http://127.0.0.1:8080
EXPOSE 8080 7400 7443
HEALTHCHECK --interval=5s --start-period=1m CMD ["service", "-probe"]
ENTRYPOINT ["service"]
