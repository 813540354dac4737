# What a person or a CI calls. The work is done by dotnet, by the scripts in eng/ and by the C compiler.

SHELL         := /bin/bash
CONFIGURATION ?= Release
CC            ?= gcc
CXX           ?= g++
CFLAGS        ?= -O2 -g
WARNINGS      := -Wall -Wextra -Werror
PREFIX        ?= /usr/local
SOLUTION      := Rum.slnx
OUT           := out
LIBRUM        := artifacts/native/linux-x64/librum.so
# Only where libdpdk-dev is.
DPDK_SHIM     := artifacts/native/linux-x64/librum_dpdk.so
SERVERS       := rum rum-kvs rum-s3
DPDK          := $(shell pkg-config --exists 'libdpdk >= 22.11' 2> /dev/null && echo yes)
BENCHES       := $(filter-out $(if $(DPDK),,dpdk),$(patsubst bench/%.c,%,$(wildcard bench/*.c)))
APPS          := $(sort $(patsubst apps/samples/%/,%,$(dir $(wildcard apps/samples/*/*.c apps/samples/*/*.cpp))))
# Only where liblua5.4-dev is.
LUA           := $(shell pkg-config --exists lua5.4 2> /dev/null && echo yes)
HEADERS       := $(patsubst include/%,$(OUT)/include/%,$(wildcard include/*.h))

export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_NOLOGO := 1
# eng/install.sh puts Node.js there if the machine has none that is new enough.
export PATH := $(CURDIR)/artifacts/node/bin:$(PATH)

.PHONY: all install packages dist deb try-deb image try-image try-monitoring try-manifests test-kubernetes helm dotnet native apps benches demo demo-dpdk demo-programs demo-kvs demo-s3 demo-power-cut demo-lua test test-long soak test-orleans sim chaos fuzz dpdk-soak bench bench-cache bench-estimate bench-mount format lint api clean help install-packages
.DEFAULT_GOAL := all

# INSTALL=no: say what would be installed, and do nothing else.
ONLY_LIST := $(filter no,$(INSTALL))

all: $(if $(ONLY_LIST),install-packages,dotnet apps benches) ## Build everything into out/
	$(if $(ONLY_LIST),@:,@echo "Built: $(OUT)/bin: $$(cd $(OUT)/bin && echo *); $(OUT)/lib/librum.so; $(OUT)/include. Try: $(OUT)/bin/rum")

install: ## Install the built programs, libraries, headers and services under PREFIX=/usr/local; DESTDIR=directory stages them
	@test -x $(OUT)/bin/rum || { echo "Nothing is built yet: run make first" >&2; exit 1; }
	@install -d $(addprefix $(DESTDIR)$(PREFIX)/,bin lib/pkgconfig include)
	@rm -rf $(addprefix $(DESTDIR)$(PREFIX)/lib/,$(SERVERS)) $(DESTDIR)$(PREFIX)/share/rum/dpdk
	@cp -r $(addprefix $(OUT)/lib/,$(SERVERS)) $(DESTDIR)$(PREFIX)/lib/
	@install -m 755 $(addprefix $(OUT)/bin/,$(SERVERS)) $(DESTDIR)$(PREFIX)/bin/
	@install -m 755 $(OUT)/bin/demo $(DESTDIR)$(PREFIX)/bin/rum-demo
	@if [ -x $(OUT)/bin/rum-lua ]; then install -m 755 $(OUT)/bin/rum-lua $(DESTDIR)$(PREFIX)/bin/; fi
	@install -m 755 $(wildcard $(OUT)/lib/librum*.so) $(DESTDIR)$(PREFIX)/lib/
	@install -m 644 $(wildcard $(OUT)/include/*.h) $(DESTDIR)$(PREFIX)/include/
	@install -m 644 $(OUT)/lib/pkgconfig/rum.pc $(DESTDIR)$(PREFIX)/lib/pkgconfig/
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/rum LICENSE NOTICE
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/lib/systemd/system eng/deb/*.service
	@sed -i 's|/usr/|$(PREFIX)/|' $(patsubst eng/deb/%,$(DESTDIR)$(PREFIX)/lib/systemd/system/%,$(wildcard eng/deb/*.service))
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/lib/sysctl.d eng/deb/10-rum.conf
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/lib/udev/rules.d eng/deb/60-rum.rules
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/rum/etc eng/deb/{silo.json,agent.json,machines.csv,swap.env}
	@install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/rum/dpdk Rum.FastPath/Drivers/Dpdk/Native/*
	@install -m 755 eng/rebuild-dpdk.sh $(DESTDIR)$(PREFIX)/share/rum/dpdk/rebuild
	@echo "Installed in $(DESTDIR)$(PREFIX): bin/rum, bin/rum-kvs, bin/rum-s3, bin/rum-demo, lib/librum.so, include/rum.h. rum, rum-kvs and rum-s3 need the ASP.NET Core 11 runtime (dotnet on the PATH)"

packages: all ## Build the NuGet packages into out/packages, and test them in an empty project
	$(if $(ONLY_LIST),@:,@eng/install.sh packages && eng/packages.sh)

dist: all ## Build an archive that needs no .NET installed into out/packages
	$(if $(ONLY_LIST),@:,@eng/dist.sh)

deb: all ## Build a Debian package with a systemd service into out/packages
	$(if $(ONLY_LIST),@:,@eng/deb.sh)

try-deb: deb ## Test installing, upgrading and purging that package in a clean Debian (as root)
	$(if $(ONLY_LIST),@:,@eng/install.sh deb && eng/try-deb.sh)

image: all ## Build an OCI image with the silo and the servers into out/packages
	$(if $(ONLY_LIST),@:,@eng/install.sh image && eng/image.sh)

try-image: image ## Test that image in containers (as root)
	$(if $(ONLY_LIST),@:,@eng/try-image.sh)

helm: ## Build a Helm chart from k8s/ into out/packages
	@eng/helm.sh

try-manifests: ## Validate k8s/ and compare it with the Helm chart (needs npm)
	@eng/install.sh helm && eng/try-manifests.sh

test-kubernetes: image ## Test the manual's steps on a local three-node Kubernetes (as root); SCENARIOS="install upgrade" INSTALLS=5
	$(if $(ONLY_LIST),@:,@eng/install.sh kubernetes && tests/Kubernetes/run.sh)

test-pci: all ## Test DPDK on emulated PCI NICs in QEMU guests (as root); SCENARIOS="nics guide engines bond" NICS="igb"
	$(if $(ONLY_LIST),@:,@eng/install.sh pci && tests/Pci/run.sh)

test-disk: all ## Test rum disk with the kernel's client, and rum swap, in a QEMU guest (as root); SCENARIOS="filesystem swap"
	$(if $(ONLY_LIST),@:,@eng/install.sh disk && tests/Disk/run.sh)

test-s3-peer: dotnet ## Compare the statuses and error codes of rum-s3 with those of Ceph's radosgw
	$(if $(ONLY_LIST),@:,@eng/install.sh s3-peer && tests/apps/S3/Scripts/peer.sh)

test-queues: dotnet ## Run RQ, Bull, Celery and Sidekiq on rum-kvs, and kill their workers; QUEUES="rq bull"
	$(if $(ONLY_LIST),@:,@eng/install.sh queues && tests/Queues/run.sh $(QUEUES))

test-jobs: all ## Test rum run under Slurm and systemd, and in small QEMU guests (as root); SCENARIOS="slurm numa"
	$(if $(ONLY_LIST),@:,@eng/install.sh pci jobs && tests/Jobs/run.sh)

test-programs: all ## Run twenty real programs under rum run with half of their memory (as root); PROGRAMS="java r"
	$(if $(ONLY_LIST),@:,@eng/install.sh pci real-programs && tests/Programs/run.sh)

test-systems: dist deb ## Test the archive and the package on glibc 2.34 and Debian 13 (as root); SCENARIOS="archive deb"
	$(if $(ONLY_LIST),@:,@eng/install.sh pci systems && tests/Systems/run.sh)

test-network: all ## Test programs on saturated links beside TCP, and on overloaded silos (as root); SCENARIOS="overload links"
	$(if $(ONLY_LIST),@:,@eng/install.sh network && tests/Network/run.sh)

.PHONY: coverage test-sanitizers test-network test-systems test-pci test-disk test-jobs test-programs test-s3-peer test-queues

try-monitoring: all ## Test the alert rules and the dashboard against a real Prometheus (as root)
	$(if $(ONLY_LIST),@:,@eng/install.sh monitoring && eng/try-monitoring.sh)

install-packages:
	@eng/install.sh

# ONLY_RUM=yes builds just the command line and librum.so, without analyzers and ReadyToRun.
dotnet: install-packages
	@mkdir -p $(OUT)/bin $(OUT)/lib
ifdef ONLY_RUM
	@. eng/steps.sh && step "Compile" dotnet publish apps/rum -c $(CONFIGURATION) -nologo -v:minimal -p:RunAnalyzers=false -p:RumReadyToRun=false --property:PublishDir=$(abspath $(OUT))/lib/rum/
else
	@. eng/steps.sh && step "Compile" dotnet build $(SOLUTION) -c $(CONFIGURATION) -nologo -v:minimal -clp:NoSummary
	@. eng/steps.sh && step "Publish" dotnet msbuild eng/publish.proj -m -nologo -v:quiet -p:Configuration=$(CONFIGURATION) -p:Place=$(abspath $(OUT))/lib
endif
	@cd $(OUT)/lib && for program in *; do if [ -f "$$program/$$program.dll" ]; then install -m 755 $(CURDIR)/eng/program.sh ../bin/$$program; fi; done

native: dotnet $(OUT)/lib/librum.so $(HEADERS) $(OUT)/lib/pkgconfig/rum.pc

$(OUT)/lib/librum.so: dotnet
	@cmp -s $(LIBRUM) $@ || install -D -m 755 $(LIBRUM) $@
	@install -m 755 $(dir $(LIBRUM))librum-preload.so $(OUT)/lib/
	@if [ -f $(DPDK_SHIM) ]; then for place in $(OUT)/lib $(OUT)/lib/rum; do cmp -s $(DPDK_SHIM) $$place/librum_dpdk.so || install -m 755 $(DPDK_SHIM) $$place/; done; fi

$(OUT)/include/%.h: include/%.h
	@install -D -m 644 $< $@

$(OUT)/lib/pkgconfig/rum.pc: eng/rum.pc.in Directory.Build.props
	@mkdir -p $(@D)
	@sed -e "s|@VERSION@|$$(eng/version.sh)|" $< > $@

# A sample is a folder of apps/samples. One with C or C++ sources is linked to librum.so and finds it in ../lib; one with a project is published (target dotnet).
apps: native $(addprefix $(OUT)/bin/,$(APPS) $(if $(LUA),rum-lua)) $(OUT)/lib/librum_sqlite.so

LINK := -L$(OUT)/lib -Wl,-rpath,'$$ORIGIN/../lib' -lrum -lpthread -lm

$(OUT)/bin/rum-lua: $(wildcard apps/lua/*) Rum.Client/Pager/Native/share.h $(HEADERS) | native
	@mkdir -p $(@D)
	$(CC) -std=c11 -D_GNU_SOURCE $(CFLAGS) $(WARNINGS) -I$(OUT)/include $$(pkg-config --cflags lua5.4) -o $@ $(wildcard apps/lua/*.c) $(LINK) $$(pkg-config --libs lua5.4)

# SQLite's extension finds librum.so beside it.
$(OUT)/lib/librum_sqlite.so: $(wildcard Rum.Client/Sqlite/*/*.[ch]) $(HEADERS) | native
	$(CC) -std=c11 -D_GNU_SOURCE $(CFLAGS) $(WARNINGS) -I$(OUT)/include -shared -fPIC -fvisibility=hidden \
	    -Wl,-soname,librum_sqlite.so -o $@ $(wildcard Rum.Client/Sqlite/*/*.c) -L$(OUT)/lib -Wl,-rpath,'$$ORIGIN' -lrum -lpthread

.SECONDEXPANSION:
$(OUT)/bin/%: $$(wildcard apps/samples/%/*.c apps/samples/%/*.cpp apps/samples/%/*.h) $(HEADERS) | native
	@mkdir -p $(@D)
	$(if $(wildcard apps/samples/$*/*.cpp),$(CXX) -std=c++17,$(CC) -std=c11) -D_GNU_SOURCE $(CFLAGS) $(WARNINGS) -I$(OUT)/include -o $@ $(wildcard apps/samples/$*/*.c apps/samples/$*/*.cpp) $(LINK)

# DPDK's headers use GNU's C.
DPDK_FLAGS := -std=gnu11 $(if $(DPDK),$(shell pkg-config --cflags libdpdk))
DPDK_LIBS  := -lrte_ethdev -lrte_mbuf -lrte_mempool -lrte_eal

# The benchmark's programs, one file each.
benches: native $(addprefix $(OUT)/bin/bench/,$(BENCHES))

$(OUT)/bin/bench/%: bench/%.c $(wildcard bench/*.h) $(HEADERS) | native
	@mkdir -p $(@D)
	$(CC) -std=c11 -D_GNU_SOURCE $(CFLAGS) $(WARNINGS) $(if $(filter dpdk,$*),$(DPDK_FLAGS)) -I$(OUT)/include -o $@ $< -L$(OUT)/lib -Wl,-rpath,'$$ORIGIN/../../lib' $(if $(filter fault file heap stall saved,$*),-lrum) $(if $(filter dpdk,$*),$(DPDK_LIBS)) -lpthread -lm

demo: install-packages ## Run a program on three local silos; DEMO_MIB=512 DEMO_CACHE_MIB=64 DEMO_COPIES=1 PLANE=static
	$(if $(ONLY_LIST),@:,@$(MAKE) --no-print-directory -o install-packages ONLY_RUM=yes $(OUT)/bin/demo)
	$(if $(ONLY_LIST),@:,@$(OUT)/bin/rum demo)

demo-dpdk: install-packages ## Run a program on two Orleans silos over virtual DPDK ports, and then over UDP; DEMO_MIB=512 DEMO_CACHE_MIB=64
	$(if $(ONLY_LIST),@:,@eng/install.sh dpdk)
	$(if $(ONLY_LIST),@:,@$(MAKE) --no-print-directory -o install-packages all)
	$(if $(ONLY_LIST),@:,@eng/demo-dpdk.sh)

demo-programs: all ## Time unmodified programs at half of their memory on RUM and (as root) on swap; PROGRAMS="graph sort"
	$(if $(ONLY_LIST),@:,@eng/install.sh programs && $(OUT)/bin/rum-bench --quick --variants local swap rum --charts artifacts/demo-programs --only $(patsubst %,'beside-swap.%.50',$(or $(PROGRAMS),*)))

demo-kvs: all ## Run rum-kvs with eight times more data than memory, and kill it; DEMO_KVS_MIB=512 DEMO_KVS_MEMORY=64M
	$(if $(ONLY_LIST),@:,@eng/install.sh kvs && eng/demo-kvs.sh)

demo-s3: all ## Run rum-s3 with s3cmd and aws, kill it, and verify every byte; DEMO_S3_MIB=1024
	$(if $(ONLY_LIST),@:,@eng/install.sh s3 && eng/demo-s3.sh)

demo-power-cut: all ## Kill three silos and their servers, start them again, and verify every byte; DEMO_POWER_MIB=32
	$(if $(ONLY_LIST),@:,@eng/install.sh power-cut && eng/demo-power-cut.sh)

demo-lua: all ## Compare rum-lua with lua5.4 on a script eight times larger than its cache; DEMO_LUA_CACHE=8M
	$(if $(ONLY_LIST),@:,@eng/install.sh lua && { test -x $(OUT)/bin/rum-lua || $(MAKE) --no-print-directory $(OUT)/bin/rum-lua; } && eng/demo-lua.sh)

test: ## Build, and run the unit tests and one scenario of each feature; MODULES="Unit Cluster"
	@eng/test.sh short

test-long: ## Run all other tests, such as failures, upgrades, browsers and third-party clients; MODULES="Kvs S3"
	@eng/test.sh long

test-sanitizers: ## After make test-long, test the C code under AddressSanitizer and UBSan
	@eng/sanitize.sh

coverage: ## Report the lines of C# that make test runs, in artifacts/coverage; MODULES="Unit Simulation"
	$(if $(ONLY_LIST),@:,@eng/coverage.sh)

soak: ## Run all tests in their long forms, and upgrades from all releases (several hours); MODULES="Unit Kvs"
	@eng/test.sh soak

test-orleans: dotnet ## Run only the tests of the Orleans plane
	$(if $(ONLY_LIST),@:,@eng/install.sh tests && dotnet run --project tests/Rum.Grains/Orleans -c $(CONFIGURATION) --no-build)

dpdk-soak: all ## Run stress, packet loss and kills over DPDK's virtual devices; KILLS=100
	@RUM_DPDK_KILLS=$(or $(KILLS),100) dotnet run --project tests/Rum.FastPath/Dpdk -c $(CONFIGURATION) --no-build

sim: ## Run the deterministic simulator; SEEDS=1000, or SEED=n to replay one
	@eng/sim.sh "$(SEEDS)" "$(SEED)"

chaos: all ## Inject faults, power cuts and disk faults into real clusters for SECONDS_MAX=60 each; PLANE=orleans; BUSY=yes loads the CPUs instead
	$(if $(ONLY_LIST),@:,@eng/install.sh tests && eng/chaos.sh)

fuzz: dotnet ## Fuzz the decoders of packets, handshakes, commands, exports, jobs, LACP, NBD, RESP and S3; SECONDS_MAX=600 SEED=n
	$(if $(ONLY_LIST),@:,@eng/fuzz.sh)

bench: all ## Measure the figures of docs/reference/benchmarks.md, except the comparison with swap, and rewrite its tables; REPEATS=3
	@eng/install.sh bench
	$(if $(ONLY_LIST),@:,@$(OUT)/bin/rum-bench --page docs/reference/benchmarks.md --repeats $(or $(REPEATS),3))

bench-cache: all ## Compare the cache policy with LRU, S3-FIFO and the optimum on real programs' traces
	$(if $(ONLY_LIST),@:,@eng/install.sh tests && eng/bench-cache.sh)

bench-estimate: all ## Run programs with the limits that rum run --stats suggests; PROGRAMS="graph sort" REPEATS=3
	$(if $(ONLY_LIST),@:,@eng/install.sh programs && eng/bench-estimate.sh)

bench-mount: all ## Compare rum mount with a scan, s3fs and rclone (as root); FIGURES="speed scale memory" REPEATS=3
	$(if $(ONLY_LIST),@:,@eng/install.sh mount && bench/Mount/run.sh)

format: ## Format the C# code
	dotnet tool restore && dotnet csharpier format .

lint: ## Check formatting, and run the C# analyzers and the linters for shell, C, Python and JavaScript; CHECKS="formatter linters"
	@eng/check.sh

api: ## Record new public .NET members in PublicAPI.Unshipped.txt
	@eng/api.sh

clean: ## Remove out/ and artifacts/
	rm -rf $(OUT) artifacts

help: ## Print this list
	@sed -n 's/^\([a-z0-9-]*\):.*## \(.*\)/  make \1\t\2/p' $(MAKEFILE_LIST) | expand -t 24
