# syntax=docker/dockerfile:1
# The image of the nightly campaign: netsplit, your project and its servers. The build context is your tracked files.
FROM rust:1.100-trixie AS netsplit
ARG NETSPLIT_URL
ARG NETSPLIT_REVISION
WORKDIR /netsplit
RUN git clone "${NETSPLIT_URL:?}" . && git checkout "${NETSPLIT_REVISION:?}" \
    && rustup component add llvm-tools \
    && tar -xzf "/opt/$(.ci/archive /opt)" -C /opt --strip-components=1

FROM debian:trixie-slim
# Replace python3 with the runtimes and servers that your config starts.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends python3 \
    && rm -rf /var/lib/apt/lists/*
COPY --from=netsplit /opt/netsplit /usr/local/bin/netsplit

RUN useradd --create-home --uid 1000 netsplit
# These files can hold credentials, so they stay out even if the build context is a whole checkout.
COPY --chown=1000:1000 --exclude=**/.git --exclude=**/.env --exclude=**/.env.* . /project
USER 1000:1000
WORKDIR /project
# Install the dependencies of your services, and compile them, here. If they need a .env, write one with dummy values.
