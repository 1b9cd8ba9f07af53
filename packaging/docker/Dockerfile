# From the root of the repository: docker build -f packaging/docker/Dockerfile -t proconsul .
FROM swift:6.3-bookworm AS build
RUN apt-get update && apt-get install -y --no-install-recommends make
WORKDIR /source
COPY . .
RUN make dist

FROM debian:bookworm-slim
# curl is for script checks; tini reaps what they leave behind.
RUN --mount=from=build,source=/source/.build/dist,target=/dist \
    apt-get update && apt-get install -y --no-install-recommends /dist/*.deb ca-certificates curl tini \
    && rm -rf /var/lib/apt/lists/* && install -d -o consul -g consul /consul/data /consul/config
COPY packaging/docker/entrypoint /usr/local/bin/
USER consul
VOLUME /consul/data
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8502 8503 8600 8600/udp
ENTRYPOINT ["tini", "--", "entrypoint"]
CMD ["agent", "-dev", "-client=0.0.0.0"]
