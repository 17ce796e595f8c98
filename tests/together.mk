# together.mk: for builds that only tests run, each folder becomes one object (tests/compile-together). That saves a third of the time.
# It is read before the rules of the Makefile, also of a released one.
COMPILE_TOGETHER := $(dir $(lastword $(MAKEFILE_LIST)))compile-together

# These have rules or flags of their own, or are programs, or are linked only in part.
APART = $(VERSIONED) %/http_page.c %/stored_members.c tests/unit/% tests/bench/% client/cluster/% \
	$(addprefix tests/sim/,client_history% data_% serializability.c sim_events.c sim_knobs.c sim_reason.c)
together = $(filter-out %/main.c $(APART),$(1))
override objects = $(patsubst %.c,$(B)/objects/%.o,$(filter-out %/main.c,$(filter $(APART),$(1)))) \
	$(patsubst %/,$(B)/objects/%/together.o,$(sort $(dir $(call together,$(1)))))

.SECONDEXPANSION:
%/together.o: $$(call together,$$(sort $$(wildcard $$(subst $$(B)/objects/,,$$*)/*.c)))
	$(call say,CC,$(<D))
	$(Q)$(COMPILE_TOGETHER) $@ "$(call together,$(sort $(wildcard $(<D)/*.c)))" $(CC) $(CFLAGS) $(INCLUDES)
