# From the root of the repository: docker build -f packaging/docker/Dockerfile -t proconsul .
FROM swift:6.3-bookworm AS build
RUN apt-get update && apt-get install -y --no-install-recommends make
WORKDIR /source
COPY . .
RUN make deb

FROM debian:bookworm-slim
# The IDs are those that Consul's Helm chart and existing volumes expect. Packages would take them, so they come first.
RUN groupadd --gid 1000 consul && useradd --system --uid 100 --gid consul --home-dir /consul --shell /usr/sbin/nologin consul
# curl and ping are for script checks; the entrypoint needs ip, jq and tini; pods with a transparent proxy need nftables.
ARG PACKAGES="ca-certificates curl iproute2 iputils-ping jq nftables procps tini"
RUN --mount=from=build,source=/source/.build/dist,target=/dist \
    apt-get update && apt-get install -y --no-install-recommends /dist/proconsul_*.deb $PACKAGES \
    && apt-get clean && rm -rf /var/lib/apt/lists/* && install -d -o consul -g consul /consul /consul/data /consul/config \
    && ln -s docker-entrypoint.sh /usr/local/bin/entrypoint
COPY --chmod=0755 packaging/docker/docker-entrypoint.sh /usr/local/bin/
COPY --chmod=0644 packaging/docker/defaults.json /usr/share/proconsul/image-defaults.json
# There is no USER: the entrypoint hands mounted folders to `consul`, and then becomes that user.
VOLUME /consul/data
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8502 8503 8600 8600/udp
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["agent", "-dev", "-client=0.0.0.0"]
