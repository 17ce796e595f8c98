# kvd: see README.md. `make run` starts a three-node cluster, `make test` runs the main tests.
#
#   make            build/kvd, build/kvcli and what else can be built
#   make run        kvd dev: a three-node cluster on 127.0.0.1, clients on 7000, 7001, 7002
#   make install    programs, the manual and what a service needs, below PREFIX (/usr/local), or DESTDIR and PREFIX
#   make deb        a Debian package in build/, for the Debian that this machine runs
#   make dist       the files of a release in build/dist, on Debian 12; PARTS="tarballs package chart images" chooses
#   make image      the container image for amd64 and arm64; IMAGE=registry.example.org/kvd names it, PUSH=1 pushes it
#   make test       the main tests, in about three minutes; `make check` is the same
#   make test-all   the rest of what CI runs: sanitizers, linters, a browser, containers. Before a release: CHECK_ALL=1
#   make test-package
#                   the Debian package and the tarballs, in fresh systems of Debian 12 and 13; PYTEST="-k trixie" and the like are handed on
#   make test-profile
#                   the package's program beside one without a profile, and in the tests of whole clusters
#   make unit       unit tests only; TEST=name: one test or program; V=asan: under address/leak/UB sanitizers
#   make fuzz       the fuzzers, FUZZ_SECONDS (60) each
#   make coverage   lines of raft/ and storage/ that the tests run
#   make report     kvd, Valkey and etcd under faults, as root; half an hour. It writes docs/fault-report.md
#   make demo       one counter and one partition, on Valkey and on kvd; as root
#   make sim        build/kvsim, the simulator (tests/sim)
#   make soak       the simulator with new seeds for MINUTES (30); seeds that fail stay in build/failed-seeds;
#                   SOAK="--set snapshots=1": each with members that come and go. A fifth of the time has damage
#   make soak-redis random requests with new seeds, to kvd and to Redis, for MINUTES or until they differ;
#                   V=asan: nodes and gateways run under the sanitizer, and a report is a failure
#   make mutants    proves that the simulator finds known bugs; rewrites tests/sim/mutants/results.md
#   make bench      the benchmark of tests/bench, thirty-five to forty-five minutes; BENCH=--quick: three
#   make figures    measures the figures of the manual, and writes their tables; 50 GB. FIGURES="--only failover", or --quick
#   make test-kubernetes
#                   the chart under load, on a Kubernetes of four machines: needs root, a Docker engine and Go 1.27
#   make test-docker
#                   the manual's commands for Docker, also those that CI leaves out
#   make test-installs
#                   a stranger tries each way to install; Compose is upgraded under load: needs root, a Docker engine and Go 1.27
#   make test-chart each option of the Helm chart, before Kubernetes' API server: needs Go 1.27
#   make manifests  writes deploy/kubernetes from the chart
#   make queues     job queues through failovers, JOBS (10000) each, and asynq's own tests: over an hour; PYTEST="-k RQ"
#   make outages    libraries with their defaults, through outages at a gateway; as root, needs Go 1.27; OUTAGES="2 8" PYTEST="-k frozen"
#   make stream-suites  the stream tests of go-redis, redis-py and centrifuge, beside Redis 8.0; needs Go 1.27
#   make module-suites  the JSON and Bloom filter tests of go-redis, rueidis and redis-py; needs Go 1.27
#   make proofs     long proofs: failovers, little memory, cold data; about an hour, as root; PYTEST="-k memory"
#   make disk-faults
#                   faults and old pages in the files of one node, and with real servers that repair themselves; each kind of
#                   system call fails; as root, full disks with Btrfs, and deletions on 60 drawn full disks
#   make troubles   planted troubles, which kvcli top and the web UI have to name; 8 minutes, as root
#   make advice     provokes each trouble for which the status or kvcli check advises a command, and runs it; as root
#   make large      large values, reads and results on nodes of 2 GiB, beside Redis; 40 minutes
#   make migration  imports at full size, and Sidekiq there and back; 15 minutes, 50 GB. SAMPLES=DIRECTORY adds RDB files
#   make upgrades   upgrades from every release, not only the last one
#   make move-versions
#                   migrations from six versions of Redis and Valkey, also with random commands; VERSIONS=valkey-9.1
#   make monitoring a Prometheus watches real clusters: does each alert fire?
#   make bucket     backups in an S3 server that is down, slow or damaged; 35 minutes; needs Go 1.27
#   make restore-model
#                   random histories of backups, wrong clocks, clones and a failing store: they must find three planted
#                   faults, and then none with new seeds for MINUTES (30); as root
#   make redis-suite REDIS_TREE=...
#                   Redis' own tests, in a checkout of Redis 7.0.15, against tests/redis-suite/results.md; UNITS="expire keyspace"
#   make newer-redis
#                   streams, migrations and fields that expire, beside Debian 13's Redis 8, or beside the server that NEWER_REDIS names
#   make arm64      builds for arm64 in build-arm64/, and tries it in an emulator
#   make site       the manual as web pages with a search, in build/site
#   make pictures   the pictures of the manual
#   make compile_commands.json     for editors
#   make clean
#
# PROFILED=1: gcc optimises kvd for the load of deploy/train, which it runs first. That is the default of V=package and
#   of `make image`. PROFILED= turns it off; what was built with a profile keeps it until `make clean`.
# LMDB=<folder>: links the LMDB that was built there, and not the system's (docs/building.md).
# V=<variant>: release (default, in build/), debug (for gdb), asan, tsan, clang, coverage, fuzz, package, arm64 (each in build-<variant>/).

# Otherwise make looks for a way to build each header, which takes most of its own time.
MAKEFLAGS += --no-builtin-rules

V ?= release
ARM64_ROOT ?= /var/tmp/kvd-arm64-root
ifeq ($(V),release)
B := build
else
B := build-$(V)
endif

$(foreach variant,release debug asan tsan coverage package,$(eval CC_$(variant) = gcc))
CC_clang = clang
CC_fuzz = clang
CC_arm64 = aarch64-linux-gnu-gcc --sysroot=$(ARM64_ROOT)
CC := $(CC_$(V))
# Plain ar loads the plugin of every installed compiler, and clang's takes longer than the work itself.
AR := $(firstword $(wildcard /usr/bin/gcc-ar) ar)

WARNINGS := -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes \
	-Wold-style-definition -Wvla -Wcast-qual -Wwrite-strings -Wformat=2 -Wundef -Wpointer-arith
# Warnings are errors in CI, and with Debian 12's compilers. A newer compiler's warnings must not stop a user's build.
WERROR ?= $(TESTS_STRICT)$(shell $(CC) --version 2>/dev/null | grep -E 'Debian (12|clang version 14)\.')
WARNINGS += $(if $(WERROR),-Werror)
OPTIMISE_release = -O2
OPTIMISE_debug = -O0
OPTIMISE_clang = -O2
OPTIMISE_arm64 = -O2
# Without PIE, the many unit programs link and start faster.
OPTIMISE_asan = -O1 -fno-pie -no-pie -fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer
OPTIMISE_tsan = -O1 -fsanitize=thread -fno-omit-frame-pointer
OPTIMISE_coverage = -O0 --coverage
OPTIMISE_package = $(shell for kind in CFLAGS CPPFLAGS LDFLAGS; do DEB_BUILD_MAINT_OPTIONS=hardening=+all dpkg-buildflags --get $$kind; done)
OPTIMISE_fuzz = -O1 -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all
# Lines are enough for backtraces and sanitizers, and compile much faster. DEBUG=-g adds the variables.
DEBUG := $(if $(UNIT_DEBUG)$(filter debug package,$(V)),-g,-g1)
# Without -ffp-contract=off, a * b + c is rounded once on arm64 and twice on x86: members would differ.
CFLAGS := -std=gnu11 -pipe -ffp-contract=off $(DEBUG) $(OPTIMISE_$(V)) $(WARNINGS) -D_GNU_SOURCE -pthread $(if $(LMDB),-isystem $(LMDB)) $(CPPFLAGS)
LDFLAGS = $(OPTIMISE_$(V)) -pthread
# The server is optimised as a whole. Its objects also have plain code, so the other programs link quickly.
# PLAIN_CODE= leaves that out, which is faster if only kvd and kvcli are built.
PLAIN_CODE := -ffat-lto-objects
ifneq ($(filter release-gcc release-%-gcc package-gcc package-%-gcc,$(V)-$(CC)),)
CFLAGS += -fno-plt $(if $(filter x86_64-%,$(shell $(CC) -dumpmachine 2>/dev/null)),-mstringop-strategy=libcall)
LTO = $(if $(filter server/% storage/% raft/%,$(filter-out %/http_page.c,$<)),-flto $(PLAIN_CODE) -frandom-seed=$<)
LDFLAGS += $(if $(and $(PLAIN_CODE),$(filter-out %/kvd,$@)),-fno-lto,-flto=auto)
endif

# A second build in TRAINED counts what the load runs. gcc names the counts after -dumpbase, so both builds pass the same value.
PROFILED ?= $(filter package,$(V))
TRAINED ?= $(B)/training
PROFILED_FOLDERS := raft storage server
ifeq ($(PROFILED),generate)
PROFILE_FLAGS = -fprofile-generate -fprofile-update=atomic -dumpbase $(TRAINED)/counts/$*
LDFLAGS += -fprofile-generate
else ifneq ($(filter-out 0 no,$(PROFILED)),)
# Without partial training, gcc would optimise for size whatever the load has not run. The first build has already checked the warnings.
PROFILE_FLAGS = $(if $(realpath $(TRAINED)/counts/$*.gcda),-fprofile-use -fprofile-partial-training -dumpbase $(TRAINED)/counts/$* -Wno-error)
PROFILE := $(TRAINED)/done
endif

# Commands are shown in short; VERBOSE=1 shows them whole.
ifdef VERBOSE
Q :=
say =
else
Q := @
say = $(info $()  $(1)$(if $(filter CC AR LD,$(1)),  ) $(2))
endif

# Only what shows the version is compiled with it, and anew when it changes.
RELEASE := 0.8.0
BUILD_NAME ?= $(shell git describe --always --dirty 2>/dev/null || echo unknown)
VERSION_FLAGS = -DKVD_VERSION='"$(RELEASE)"' -DKVD_BUILD='"$(BUILD_NAME)"'
VERSIONED := $(shell grep -rlE 'KVD_VERSION|KVD_BUILD' --include='*.c' server client)
VERSION_STAMP := $(B)/version-$(RELEASE)-$(BUILD_NAME)
ifeq ($(wildcard $(VERSION_STAMP)),)
.PHONY: another-version
another-version:
	@mkdir -p $(B)
	@rm -f $(B)/version-*
	@touch $(VERSION_STAMP)
$(patsubst %.c,$(B)/objects/%.o,$(VERSIONED)): another-version
endif

# The folders, from the bottom up (docs/internals/architecture.md). Each is a library. A folder may include the folders before it
# in its layer, and those that the layer builds on, with all that they may include.
#   $(call layer,PARENT,FOLDERS IN ORDER,WHAT IT BUILDS ON)     A dot stands for the parent itself.
layer = $(eval SEEN := $(foreach below,$(3),$(SEES_$(below))))$(foreach name,$(2),$(call folder,$(patsubst %/.,%,$(1)/$(name))))
folder = $(eval SEEN := $(sort $(1) $(SEEN)))$(eval SEES_$(1) := $(SEEN))$(eval FOLDERS += $(1))
FOLDERS :=
$(call layer,server/common,base,)
$(call layer,raft,.,server/common/base)
$(call layer,storage,format buffer lmdb log compression tables map . compaction salvage,server/common/base)
$(call layer,server/common,protocol collections streams json rdb tls view load,storage/format)
$(call layer,server/state/commands,. metrics strings bloom types documents keys node streams feeds cost transactions table, \
	storage/map server/common/load)
$(call layer,server/state,gateways rights scripts/store scripts/lua scripts waiters plan,server/state/commands/table)
$(call layer,server/replica,messages shared members channels disk entries,raft storage/salvage server/state/plan)
$(call layer,server/replica/session,queue pubsub blocking sentinel auth tracking lanes scripts local reads request,server/replica/entries)
$(call layer,server/replica,turn,server/replica/session/request)
$(call layer,server/runtime,http system bus clients settings node salvage,server/replica/turn)
$(call layer,server/gateway,base core,server/state/plan)
$(call layer,server,gateway/process dev .,server/gateway/core server/runtime/salvage)
$(call layer,client,cluster status words commands bucket archive move/servers move/keys move/files move/live move .,server/common/load)
$(call layer,tests,bench,server/common/protocol)
$(call layer,tests,world sim,server/replica/turn server/gateway/core client/cluster)

libraries = $(foreach f,$(1),$(B)/lib$(subst /,_,$(f)).a)
# The command table and the commands know each other, so the linker looks at all libraries together.
link = $(CC) $(LDFLAGS) -o $@ $(filter %.o,$^) -Wl,--start-group $(filter %.a,$^) -Wl,--end-group
DETERMINISTIC := $(filter raft storage% server/common/% server/state/% server/replica/% server/gateway/base server/gateway/core,$(FOLDERS))
SERVER_LIBRARIES := $(call libraries,$(filter raft storage% server%,$(FOLDERS)))
STORAGE_LINK := -llz4 -lsodium -lxxhash -lzstd
# Lua is linked statically, so that one of its functions can be replaced: server/state/scripts/lua/script_strings.h.
NODE_LINK := -Wl,--wrap=luaS_newlstr -l:liblua5.1.a -lcrypto -lm $(STORAGE_LINK)
SERVER_LINK := -levent_extra -levent_openssl -levent_core -levent_pthreads -lssl $(NODE_LINK)
CLIENT_LINK := -ledit -lsodium -lcjson -lxxhash -lzstd -lssl -lcrypto -lm

.DEFAULT_GOAL := all
.PHONY: all documents install deb run test test-all packages-for-tests pictures test-package test-kubernetes check applications report demo queues stream-suites module-suites proofs disk-faults troubles advice large upgrades migration move-versions monitoring redis-suite newer-redis unit arm64 coverage fuzz sim soak soak-redis mutants bench bench-programs clean programs unit-objects unit-warnings unit-programs fuzz-programs

all: programs documents
programs: $(B)/kvd $(B)/kvcli

ifneq ($(filter asan tsan clang fuzz,$(V)),)
include tests/together.mk
endif

# main.c of a program is not part of the library beside it.
objects = $(patsubst %.c,$(B)/objects/%.o,$(filter-out %/main.c,$(1)))
$(foreach f,$(FOLDERS),$(eval $(call libraries,$(f)): $(call objects,$(wildcard $(f)/*.c))))
$(B)/lib%.a:
	$(call say,AR,$@)
	$(if $(wildcard $@),@rm $@)
	@$(AR) rcs $@ $^

INCLUDES = $(addprefix -iquote ,$(SEES_$(<D)))
$(B)/objects/%.o: %.c
	$(if $(realpath $(@D)),,@mkdir -p $(@D))
	$(call say,CC,$<)
	$(Q)$(CC) $(CFLAGS) $(LTO) $(if $(filter $(PROFILED_FOLDERS:=/%),$<),$(PROFILE_FLAGS)) $(INCLUDES) $(if $(filter $<,$(VERSIONED)),$(VERSION_FLAGS)) -MMD -MP -c $< -o $@
# The page is a part of the program, as one file.
$(B)/objects/server/runtime/http/http_page.o: $(B)/page.html
$(B)/objects/server/runtime/http/http_page.o: CFLAGS += -Wa,-I$(B)
$(B)/page.html: $(wildcard server/runtime/http/page/*)
	@mkdir -p $(@D)
	@server/runtime/http/page/join > $@.new && mv $@.new $@

# kvd knows LMDB's insides, so LMDB is a part of each program. It becomes one object first, because only GNU ld reads the script.
LMDB_SCRIPT := server/runtime/system/lmdb_code.ld
STAMPED := pwrite pwrite64 writev # storage/lmdb/page_stamps.c
LMDB_ARCHIVE := $(if $(LMDB),$(LMDB)/liblmdb.a,$(shell $(CC) -print-file-name=liblmdb.a 2>/dev/null))
$(B)/objects/lmdb.o $(B)/static/lmdb.o: $(LMDB_SCRIPT) $(wildcard $(LMDB_ARCHIVE))
	@mkdir -p $(@D)
	$(call say,LD,$@)
	@version=$$(echo MDB_VERSION_MAJOR MDB_VERSION_MINOR MDB_VERSION_PATCH | $(CC) $(CFLAGS) -include lmdb.h -E -P - | tail -n 1 | tr ' ' .); \
	grep -qsF "LMDB $$version:" $(LMDB_ARCHIVE) || \
		{ echo "$(LMDB_ARCHIVE) is missing, or is not LMDB $$version as lmdb.h is. docs/building.md says how to build LMDB." >&2; exit 1; }
	$(Q)$(CC) -r -nostdlib -fno-lto -T $(LMDB_SCRIPT) $(STAMPED:%=-Wl,--wrap=%) -o $@ -Wl,--whole-archive $(LMDB_ARCHIVE) -Wl,--no-whole-archive
$(call libraries,storage/lmdb): $(B)/objects/lmdb.o
# Another LMDB has another lmdb.h, whose version lmdb_insides.c checks.
$(call objects,$(filter-out storage/format/%,$(wildcard storage/*.c storage/*/*.c))): $(B)/objects/lmdb.o

ifdef PROFILE
PROFILED_SOURCES := $(shell find $(PROFILED_FOLDERS) -name '*.[ch]')
$(patsubst %.c,$(B)/objects/%.o,$(filter %.c,$(PROFILED_SOURCES))): $(PROFILE)
$(PROFILE): $(PROFILED_SOURCES) deploy/train
ifeq ($(filter $(shell uname -m)-%,$(shell $(CC) -dumpmachine)),)
	@echo "This machine cannot run what $(firstword $(CC)) builds, so kvd is built without a profile."
else
	@$(MAKE) --no-print-directory B=$(TRAINED) TRAINED=$(TRAINED) PROFILED=generate DEBUG= PLAIN_CODE= programs
	@deploy/train $(TRAINED)
endif
	@mkdir -p $(@D) && touch $@
endif

$(B)/kvd: $(B)/objects/server/main.o $(SERVER_LIBRARIES)
	$(call say,LD,$@)
	$(Q)$(link) $(SERVER_LINK)

$(B)/kvcli: $(B)/objects/client/main.o $(call libraries,$(SEES_client))
	$(call say,LD,$@)
	$(Q)$(link) $(CLIENT_LINK)

# For the tarball (deploy/make-tarball). libbsd has arc4random, which libevent would take from glibc 2.36.
static = -L$(STATIC_LIBRARIES)/usr/lib/$(shell $(CC) -print-multiarch) -Wl,-Bstatic $(filter-out -lm -lcjson,$(1)) -lbsd -lmd -Wl,-Bdynamic -lm
.PHONY: static-programs $(B)/static/kvd $(B)/static/kvcli $(B)/static/lmdb.o # the libraries may be newer
static-programs: $(B)/static/kvd $(B)/static/kvcli
$(B)/static/kvd: $(B)/objects/server/main.o $(B)/static/lmdb.o $(SERVER_LIBRARIES)
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(link) $(call static,$(SERVER_LINK))
$(B)/static/kvcli: $(B)/objects/client/main.o $(call libraries,$(SEES_client))
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(link) $(STATIC_LIBRARIES)/cjson/cJSON.c $(call static,$(CLIENT_LINK) -ltinfo)

# A server that pretends to be the next release, for tests of upgrades (server/replica/members/versions.c).
PRETEND := '-DKVD_TEST_RULES_VERSION=(COMMAND_RULES_VERSION + 1)' '-DKVD_TEST_BUS_VERSION=(BUS_PROTOCOL_VERSION + 1)' \
	'-DKVD_TEST_NEW_COMMAND="swapdb"'
PRETENDING := replica/members/rules replica/members/versions
$(B)/objects/newer/%.o: server/%.c
	@mkdir -p $(@D)
	$(call say,CC,$@)
	$(Q)$(CC) $(CFLAGS) $(INCLUDES) $(PRETEND) -MMD -MP -c $< -o $@
$(B)/kvd-newer: $(B)/objects/server/main.o $(PRETENDING:%=$(B)/objects/newer/%.o) $(SERVER_LIBRARIES)
	$(call say,LD,$@)
	$(Q)$(link) $(SERVER_LINK)

# A server with tiny nodes and pieces (tests/cluster/harness/small_nodes.c).
$(B)/objects/tests/cluster/harness/small_nodes.o: INCLUDES = $(addprefix -iquote ,$(SEES_storage/map))
$(B)/kvd-small-nodes: $(B)/objects/server/main.o $(B)/objects/tests/cluster/harness/small_nodes.o $(SERVER_LIBRARIES)
	$(call say,LD,$@)
	$(Q)$(link) -Wl,--wrap=map_open $(SERVER_LINK)

# A kvcli whose archive has short days, and makes extra backups of little data (tests/cluster/harness/hasty_archive.c).
$(B)/objects/tests/cluster/harness/hasty_archive.o: INCLUDES = $(addprefix -iquote ,$(SEES_storage/map))
$(B)/kvcli-hasty: $(B)/objects/client/main.o $(B)/objects/tests/cluster/harness/hasty_archive.o $(call libraries,$(SEES_client))
	$(call say,LD,$@)
	$(Q)$(link) -Wl,--wrap=archive_scale $(CLIENT_LINK)

# A server with a bug, for tests of the way out of it (tests/cluster/harness/planted_crash.c).
$(B)/objects/tests/cluster/harness/planted_crash.o: INCLUDES = $(addprefix -iquote ,$(SEES_server/state/commands))
$(B)/kvd-crashing: $(B)/objects/server/main.o $(B)/objects/tests/cluster/harness/planted_crash.o $(SERVER_LIBRARIES)
	$(call say,LD,$@)
	$(Q)$(link) -Wl,--wrap=command_run,--wrap=map_open $(SERVER_LINK)

# Programs with one more type of value: a row, and tests/cluster/harness/note_type.c.
NOTES := $(patsubst %,$(B)/objects/notes/%.o,storage/format/map_types server/common/collections/value_types tests/cluster/harness/note_type)
$(B)/objects/notes/%.o: %.c
	@mkdir -p $(@D)
	$(call say,CC,$@)
	$(Q)$(CC) $(CFLAGS) $(addprefix -iquote ,$(SEES_server/common/rdb)) '-DKVD_TEST_TYPE(ROW)=ROW(NOTE, 15, MAP_BYTE_STRING)' -MMD -MP -c $< -o $@
$(B)/kvd-notes: $(B)/objects/server/main.o $(NOTES) $(SERVER_LIBRARIES)
	$(call say,LD,$@)
	$(Q)$(link) $(SERVER_LINK)
$(B)/kvcli-notes: $(B)/objects/client/main.o $(NOTES) $(call libraries,$(SEES_client))
	$(call say,LD,$@)
	$(Q)$(link) $(CLIENT_LINK)

# ---- what people ask for -------------------------------------------------------------------------

# Installs what is missing first (Debian; elsewhere it says what to install).
run:
	@tests/install-packages build
	@$(MAKE) --no-print-directory -j2 programs
	@KVD_PROGRAM="$$PWD/$(B)/kvd" deploy/run-local-cluster

# ---- manual pages, completion, install (deploy/) ---------------------------------------------------

PREFIX ?= /usr/local
# UNITS gets no default of its own: redis-suite has a variable of that name too.
SYSTEMD_UNITS = $(or $(UNITS),$(PREFIX)/lib/systemd/system)
ZSH_FUNCTIONS ?= $(PREFIX)/share/zsh/site-functions
PAGES := $(patsubst deploy/manual/%,$(B)/manual/%,$(wildcard deploy/manual/*.[1-8]))
COMPLETIONS := $(addprefix $(B)/completion/,kvd.bash kvd.fish _kvd)

# What the programs know of their settings, options and commands.
$(B)/tables: $(B)/kvd $(B)/kvcli
	$(call say,TELL,$@)
	@$(B)/kvd --print-tables > $@.part
	@$(B)/kvcli --print-tables >> $@.part
	@mv $@.part $@

$(B)/manual/%: deploy/manual/% deploy/manual/make-page $(B)/tables
	$(call say,PAGE,$@)
	@mkdir -p $(@D)
	@deploy/manual/make-page $(B)/tables $< > $@.part
	@mv $@.part $@

$(B)/completion/%: deploy/completion/% deploy/completion/make-completion $(B)/tables
	$(call say,PAGE,$@)
	@mkdir -p $(@D)
	@deploy/completion/make-completion $(B)/tables $< > $@.part
	@mv $@.part $@

documents: $(PAGES) $(COMPLETIONS)

install: programs documents
	@deploy/install $(B) "$(DESTDIR)" "$(PREFIX)" "$(SYSTEMD_UNITS)" "$(ZSH_FUNCTIONS)"

SITE ?= build/site
.PHONY: site
site:
	@tests/install-packages site
	@pages=$$(mktemp -d) && trap 'rm -r "$$pages"' EXIT && deploy/manual/copy-pages "$$pages" && \
		PAGES=$$pages /usr/bin/python3 -B -m mkdocs build --config-file deploy/site/mkdocs.yml --site-dir "$$(realpath -m "$(SITE)")"
	@echo 'The search needs a web server, such as: python3 -m http.server --bind 127.0.0.1 --directory $(SITE)'

# Installs what is missing first.
deb:
	@tests/install-packages package
	@$(MAKE) --no-print-directory -j2 V=package programs documents
	@deploy/make-deb "$(RELEASE)" "$(BUILD_NAME)"

.PHONY: dist
dist:
	@tests/install-packages dist
	@deploy/make-dist "$(RELEASE)" "$(BUILD_NAME)" $(PARTS)

IMAGE ?= kvd
.PHONY: image
image:
	@deploy/make-image $(if $(PUSH),--push) "$(IMAGE):$(RELEASE)" "$(BUILD_NAME)"

# ---- unit tests ----------------------------------------------------------------------------------

# tests/unit has the folders of the source. Its files may include anything.
UNIT_SOURCES := $(shell find tests/unit -name '*.c' 2>/dev/null)
UNIT_INCLUDES := $(addprefix -iquote ,$(FOLDERS) $(sort $(dir $(shell find tests/unit -name '*.h' 2>/dev/null))))
UNIT_MAINS := $(foreach source,$(UNIT_SOURCES),$(if $(filter test_%,$(notdir $(source))),$(source)))
UNIT_TESTS := $(addprefix $(B)/tests/,$(basename $(notdir $(UNIT_MAINS))))
$(B)/objects/tests/unit/%.o: INCLUDES = $(UNIT_INCLUDES)
# The time of a test is spent in the product, so its own code is not worth optimising. It is fortified, as Ubuntu does it.
$(call objects,$(UNIT_MAINS)): CFLAGS += $(if $(filter release,$(V)),-O1 -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3,-O0)
$(foreach main,$(UNIT_MAINS),$(eval $(B)/tests/$(basename $(notdir $(main))): $(call objects,$(main))))
$(B)/libhelpers.a: $(call objects,$(filter-out $(UNIT_MAINS),$(UNIT_SOURCES)))

# There are hundreds of these programs. gold links them twice as fast, and faster still if it reads and writes its files instead of
# mapping them. Leaving out the debug information halves the time again. V=debug and UNIT_DEBUG=1 keep it.
GOLD_FLAGS := -fuse-ld=gold -Wl,--no-map-whole-files,--no-mmap-output-file,--build-id=none
GOLD := $(if $(findstring gold,$(shell $(CC) -fuse-ld=gold -Wl,--version 2>/dev/null)),$(GOLD_FLAGS))
STRIP := $(if $(UNIT_DEBUG)$(filter-out release asan,$(V)),,-Xlinker --strip-debug)

$(UNIT_TESTS): $(B)/objects/tests/unit/sanitizer_pages.o $(B)/libhelpers.a $(call libraries,$(FOLDERS))
	$(if $(realpath $(@D)),,@mkdir -p $(@D))
	$(call say,LD,$@)
	$(Q)$(link) $(GOLD) $(STRIP) -Wl,--as-needed -lcmocka $(CLIENT_LINK) $(SERVER_LINK)
$(B)/tests/test_shutdown: LDFLAGS += -Wl,--wrap=mdb_env_close

unit-programs: $(UNIT_TESTS)
unit-objects: $(call objects,$(UNIT_SOURCES))

# clang finds its warnings without generating code. It is slow to start, so -Xclang hands all files to one process.
find_warnings = clang $(CFLAGS) $(UNIT_INCLUDES) $(VERSION_FLAGS) -fsyntax-only $(addprefix -Xclang ,$(1)) -x c /dev/null
unit-warnings:
	$(Q)$(call find_warnings,$(UNIT_SOURCES))
# What the simulator does not contain.
.PHONY: program-warnings
program-warnings:
	$(Q)$(call find_warnings,$(wildcard $(addsuffix /*.c,$(filter-out $(DETERMINISTIC) $(SEES_tests/sim) tests/%,$(FOLDERS)))))

-include $(shell find $(B)/objects -name '*.d' 2>/dev/null)

# The commands are those of V=debug, which has no flag that clangd lacks.
.PHONY: compile_commands.json all-objects
all-objects: $(patsubst %.c,$(B)/objects/%.o,$(wildcard $(FOLDERS:%=%/*.c) tests/fuzz/*.c) $(UNIT_SOURCES))
compile_commands.json:
	@$(MAKE) -snB V=debug VERBOSE=1 all-objects | tests/compile-commands > $@.part && mv $@.part $@

clean:
	rm -rf build build-*

# ---- fuzzers (tests/fuzz): parsers of outside bytes -----------------------------------------------

FUZZ_SECONDS ?= 60
FUZZERS := $(patsubst tests/fuzz/%.c,%,$(wildcard tests/fuzz/fuzz_*.c))

FUZZED := $(filter-out server/common/tls server/replica/%,$(DETERMINISTIC)) server/replica/messages
$(B)/objects/tests/fuzz/%.o: INCLUDES = $(addprefix -iquote ,$(FUZZED))
$(FUZZERS:%=$(B)/fuzz/%): $(B)/fuzz/%: $(B)/objects/tests/fuzz/%.o $(call libraries,$(FUZZED))
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(link) -fsanitize=fuzzer $(NODE_LINK)

fuzz-programs: $(FUZZERS:%=$(B)/fuzz/%)

fuzz:
	@$(MAKE) --no-print-directory V=fuzz fuzz-programs
	@for fuzzer in $(FUZZERS); do echo "$$fuzzer, $(FUZZ_SECONDS) s"; \
		build-fuzz/fuzz/$$fuzzer -max_total_time=$(FUZZ_SECONDS) -max_len=20000 -verbosity=0 -print_final_stats=1 \
			-artifact_prefix=build-fuzz/ || exit 1; done

# ---- simulator (tests/sim) -----------------------------------------------------------------------

COUNTED := malloc calloc aligned_alloc realloc reallocarray free # tests/sim/sim_memory.c
$(B)/kvsim: $(B)/objects/tests/sim/main.o $(call libraries,$(sort $(DETERMINISTIC) $(SEES_tests/sim)))
	$(call say,LD,$@)
	$(Q)$(link) $(COUNTED:%=-Wl,--wrap=%) $(NODE_LINK)

# Installs what is missing first.
sim:
	@tests/install-packages build
	@$(MAKE) --no-print-directory -j2 $(B)/kvsim

MINUTES ?= 30
SOAK_RUN = $(B)/kvsim --seeds $$(date +%s)000:100000000 --run-seconds 600 --keep-failures $(B)/failed-seeds
soak: sim
	@$(SOAK_RUN) --seconds $$(($(MINUTES) * 48)) $(SOAK); drawn=$$?; \
	$(SOAK_RUN) --seconds $$(($(MINUTES) * 12)) --set snapshots=1 --set damage=1 $(SOAK) && exit $$drawn

mutants: sim
	@tests/sim/mutants/run --table tests/sim/mutants/results.md

# ---- bench (tests/bench) -------------------------------------------------------------------------

$(B)/bench/%: $(B)/objects/tests/bench/%.o $(call libraries,$(SEES_tests/bench))
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(link) -Wl,--as-needed -levent_core -lm
$(B)/bench/floor: $(LMDB_ARCHIVE)

$(B)/bench/long_sync.so: tests/bench/preload/long_sync.c
$(B)/report/jumping_clock.so: tests/report/preload/jumping_clock.c
$(B)/huge_pages.so: tests/runner/huge_pages.c
$(B)/bench/long_sync.so $(B)/report/jumping_clock.so $(B)/huge_pages.so:
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(CFLAGS) -shared -fPIC -o $@ $^

bench-programs: $(B)/kvd $(addprefix $(B)/bench/,fan_out ceiling floor load long_link long_sync.so steps)

# BENCH="--quick --only set-50" and the like are handed on.
bench: bench-programs
	@/usr/bin/python3 tests/bench/bench.py --build $(B) $(BENCH)

# ---- tests (tests/run) ---------------------------------------------------------------------------

# TESTS="unit cluster" runs only these suites; tests/run --list names them.
test:
	@tests/install-packages $(if $(TESTS),test,short)
	@tests/run $(or $(TESTS),--short)

# Installing packages keeps only one processor busy, so another one begins to compile.
test-all:
	@tests/install-packages build
	@$(MAKE) --no-print-directory -j2 V=tsan say= packages-for-tests build-tsan/kvd
	@tests/run --rest

packages-for-tests:
	@tests/install-packages

check: test

pictures:
	@tests/install-packages pictures
	@$(MAKE) --no-print-directory -j2 programs
	for name in cluster write floors gateway migration archive; do dot -Tsvg -o docs/pictures/$$name.svg docs/pictures/$$name.dot || exit 1; done
	tests/page/failover_picture.py docs/pictures/web-ui.png
	tests/bench/headline.py

# What CI leaves out: tests/long_runs.py.
report demo queues stream-suites module-suites proofs disk-faults troubles advice large upgrades migration move-versions newer-redis soak-redis monitoring test-package test-chart test-kubernetes:
	@BUILD=$(B) tests/run $@
.PHONY: bucket figures outages restore-model test-docker test-installs test-profile
bucket figures outages restore-model test-docker test-installs test-profile:
	@BUILD=$(B) tests/run $@
applications:
	@BUILD=$(B) tests/run applications-all

$(B)/applications/hiredis: tests/applications/programs/hiredis.c
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(CFLAGS) -o $@ $< -lhiredis

# UNITS="expire keyspace" runs only these; UNITS=--write brings the page's counts up to date.
redis-suite: programs
	@tests/redis-suite/check $(or $(REDIS_TREE),$(error REDIS_TREE names a checkout of Redis 7.0.15)) $(UNITS)

$(B)/redis/redis-server:
	@tests/get-server redis $(B)

ifeq ($(origin TEST),command line)
# TEST names a program, or a test. Only the programs that have it are built.
HAVE_TEST := $(shell grep -lE '^[A-Z_]+\W$(TEST)\W' $(UNIT_MAINS))
unit: $(addprefix $(B)/tests/,$(basename $(notdir $(or $(HAVE_TEST),$(filter %/$(TEST).c,$(UNIT_MAINS))))))
	$(if $^,,$(error No unit test or program is named $(TEST)))
	@for program in $^; do $$program $(if $(HAVE_TEST),$(TEST)) || exit; done
else
unit:
	@tests/run $(if $(filter asan,$(V)),unit-asan,unit)
endif

# A target cannot have a blank in its name.
CHART_TOOLS ?= $(if $(word 2,$(CURDIR)),,$(CURDIR)/)build/chart-tools
HELM ?= $(firstword $(wildcard $(addsuffix /helm,$(subst :, ,$(PATH)))) $(CHART_TOOLS)/helm)
.PHONY: manifests test-chart
$(CHART_TOOLS)/helm:
	@deploy/helm/build-tools $(CHART_TOOLS) helm
$(CHART_TOOLS)/kinds:
	@deploy/helm/build-tools $(CHART_TOOLS)
$(CHART_TOOLS)/coredns:
	@deploy/helm/build-tools $(CHART_TOOLS) cluster

manifests: $(filter $(CHART_TOOLS)/%,$(HELM))
	@deploy/helm/make-manifests $(HELM) deploy/kubernetes

arm64:
	@tests/arm64

# COVERAGE="--missing raft/raft.c" and the like are handed on.
coverage:
	@tests/install-packages
	@tests/coverage $(COVERAGE)
