# Debian 12 with Node.js, and with what eng/install.sh does not install: the .NET SDK and micromamba.
FROM node:26-bookworm
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
ENV DOTNET_ROOT=/usr/share/dotnet
RUN curl -fsSL https://dot.net/v1/dotnet-install.sh -o /tmp/dotnet-install.sh \
    && bash /tmp/dotnet-install.sh --channel 11.0 --install-dir "$DOTNET_ROOT" \
    && ln -s "$DOTNET_ROOT/dotnet" /usr/local/bin/dotnet \
    && git config --system safe.directory '*'
