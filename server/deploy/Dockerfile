# The build context is the directory with the package: see docs/operate/install.md.
FROM debian:12-slim

# A release also has a package for Debian 13, which the next step deletes.
COPY anchor_*.deb /tmp/
# The user has a fixed number, so that volumes stay usable with later images.
# In Kubernetes, the chart's hook needs nslookup, and the probes need wget.
RUN rm -f /tmp/anchor_*deb13_*.deb \
 && groupadd --gid 10001 anchor \
 && useradd --uid 10001 --gid 10001 --no-log-init --home-dir /var/lib/anchor \
      --shell /usr/sbin/nologin anchor \
 && install -d -o anchor -g anchor -m 0700 /var/lib/anchor \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      busybox ca-certificates systemd-standalone-sysusers /tmp/anchor_*.deb \
 && ln -s /bin/busybox /usr/local/bin/nslookup \
 && ln -s /bin/busybox /usr/local/bin/wget \
 && rm -r /tmp/anchor_*.deb /var/lib/apt/lists/*

ENV ANCHOR_DIR=/var/lib/anchor ANCHOR_HTTP_PORT=8001
USER 10001:10001
VOLUME /var/lib/anchor
EXPOSE 8001 9001
ENTRYPOINT ["anchor"]
