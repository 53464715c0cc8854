# The image of the nightly campaign: netsplit, your project and its servers. The build context is your repository.
FROM rust:1.91-bookworm AS netsplit
ARG NETSPLIT_URL
ARG NETSPLIT_REVISION
RUN cargo install --locked --root /opt/netsplit --git "${NETSPLIT_URL:?}" --rev "${NETSPLIT_REVISION:?}" netsplit

FROM debian:bookworm-slim
# Replace python3 with the runtimes and servers that your config starts. netsplit uses Git to record the commit.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends git python3 \
    && rm -rf /var/lib/apt/lists/*
COPY --from=netsplit /opt/netsplit/bin/netsplit /usr/local/bin/netsplit

RUN useradd --create-home --uid 1000 netsplit
COPY --chown=1000:1000 . /project
USER 1000:1000
WORKDIR /project
# Install the dependencies of your services, and compile them, here.
