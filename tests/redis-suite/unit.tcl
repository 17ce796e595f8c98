# unit.tcl: runs one file of Redis' own tests against a server that is running. `check` calls it, and says how.
#
#   tclsh unit.tcl PORT UNIT RESULTS [TEST TO LEAVE OUT...]       in a checkout of Redis 7.0.15
#
# PORT is the server's, on loopback.
# The server's data is deleted. Nothing in the checkout is changed: what has to behave differently is replaced in memory,
# after the suite's own helpers were loaded.
#
# An error in a test is one failed test, and the rest of the file goes on, on a new connection. What fails between tests is
# noted, counts as nothing, and the rest goes on too. RESULTS gets a line for each event, with tabs between its fields:
# the milliseconds so far; begun, passed, failed, ignored or between; the test's name; a message. The last event is "end".

namespace eval unit {
    variable inTest 0 outcome "" message ""
    variable replySeconds 30 began [clock milliseconds]
    variable protocol 2 ;# chosen between tests
}

proc unit::record {kind {name ""} {message ""}} {
    set blanks {"\n" " " "\r" " " "\t" " "}
    set ms [expr {[clock milliseconds] - $::unit::began}]
    puts $::unit::results "$ms\t$kind\t[string map $blanks $name]\t[string map $blanks [string range $message 0 1000]]"
    flush $::unit::results
}

# Code between tests: one command after the other, whatever becomes of each.
proc unit::steps {code} {
    set command ""
    foreach line [split $code "\n"] {
        append command $line "\n"
        if {![info complete $command]} continue
        set status [catch {uplevel 1 $command} value]
        if {$status == 1} {
            record between "" $value
        } elseif {$status != 0} {
            return -code $status $value
        }
        set command ""
    }
}

proc unit::connectAgain {} {
    if {![llength $::servers]} return
    set server [lindex $::servers end]
    catch {[dict get $server client] close}
    if {![catch {redis [dict get $server host] [dict get $server port]} client]} {
        catch {$client select 9} ;# as the suite does
        if {$::unit::protocol != 2} {catch {$client hello $::unit::protocol}}
        dict set server client $client
        lset ::servers end $server
    }
}

# The connection goes on as the user that the tests before have chosen, who may have no right to ECHO.
proc unit::isInStep {} {
    set ::unit::inTest 1
    catch {r echo in-step} reply
    set ::unit::inTest 0
    return [expr {$reply eq "in-step" || [string match "NOPERM*'echo'*" $reply]}]
}

# A test that waits for a reply in vain has failed; it must not hold up the others.
proc unit::awaitReply {channel} {
    set ::unit::ready waiting
    set timer [after [expr {1000 * $::unit::replySeconds}] {set ::unit::ready late}]
    if {![catch {fileevent $channel readable {set ::unit::ready yes}}]} {
        vwait ::unit::ready
        catch {fileevent $channel readable {}}
    }
    after cancel $timer
    if {$::unit::ready eq "late"} {error "no reply within $::unit::replySeconds s"}
}

# In place of the suite's own commands. `unit::definition` is Tcl's proc.
proc unit::replaceCommands {} {
    rename ::start_server ::original_start_server
    ::unit::definition ::start_server {options {code undefined}} {
        if {$code ne "undefined"} {set code [list ::unit::steps $code]}
        # These units leave out servers that run already, though only an ACL file and the setting `user` need another one.
        if {$::unit::hasUsers && ![regexp {aclfile|\muser "} $options]} {
            set options [string map {external:skip ""} $options]
            set code "::unit::connectAgain; $code" ;# for who is there when a password is set needs none
        }
        # So do these, though only the tests with a replica need another one.
        if {$::unit::name in {pubsubshard info limits} && ![string match *replicaof* $code]} {
            set options [string map {{"external:skip"} "" external:skip ""} $options]
        }
        # And this one. Left out are its tests with a replica, and those in which the buffers of clients fill the memory.
        if {$::unit::name eq "maxmemory" && ![regexp {slaveof|replication_stream|maxmemory-clients} $code]} {
            set options [string map {{"external:skip"} "" external:skip ""} $options]
            set code "r config resetstat; $code" ;# they count on a new server
        }
        uplevel 1 [list ::original_start_server $options $code]
    }
    rename ::tags ::original_tags
    ::unit::definition ::tags {tags code} {uplevel 1 [list ::original_tags $tags [list ::unit::steps $code]]}

    rename ::test ::original_test
    ::unit::definition ::test {name code args} {
        set outer $::unit::inTest
        set ::unit::inTest 1
        set ::unit::outcome ""
        set status [catch {uplevel 1 [list ::original_test $name $code {*}$args]} value]
        if {$status == 1 && $::unit::outcome eq ""} {set ::unit::outcome failed; set ::unit::message $value}
        set ::unit::inTest $outer
        if {$::unit::outcome ne ""} {::unit::record $::unit::outcome $name $::unit::message}
        if {$::unit::outcome eq "failed" && !($::unit::hasUsers && [::unit::isInStep])} ::unit::connectAgain
        if {$status > 1} {return -code $status $value}
    }

    ::unit::definition ::send_data_packet {channel status data args} {
        switch $status {
            testing {::unit::record begun $data}
            ignore {::unit::record ignored $data}
            ok {set ::unit::outcome passed; set ::unit::message ""}
            err {
                if {$::unit::inTest} {set ::unit::outcome failed; set ::unit::message $data} else {::unit::record between "" $data}
            }
        }
    }

    rename ::redis::redis_read_reply ::redis::original_read_reply
    ::unit::definition ::redis::redis_read_reply {id channel} {
        if {[info exists ::unit::reading]} {return [::redis::original_read_reply $id $channel]} ;# a part of a reply
        set ::unit::reading 1
        set status [catch {::unit::awaitReply $channel; ::redis::original_read_reply $id $channel} value]
        unset ::unit::reading
        return -code $status $value
    }
    rename ::redis::__dispatch__ ::redis::original_dispatch
    ::unit::definition ::redis::__dispatch__ {id method args} {
        if {$method eq "debug" && [lindex $args 0] eq "log"} {return ""} ;# sent by the suite itself, before each test
        # These only keep Redis' own use of memory and time steady.
        if {$::unit::name eq "maxmemory" && [regexp {^set (latency-tracking|maxmemory-eviction-tenacity) } $args]} {return OK}
        if {!$::unit::inTest && $method eq "hello"} {set ::unit::protocol [lindex $args 0]}
        set status [catch {::redis::original_dispatch $id $method {*}$args} value]
        set request [expr {$method in {config client} ? [string tolower "$method [lrange $args 0 1]"] : ""}]
        if {"$::unit::name: $request" in {"maxmemory: config set maxmemory" "pause: client unpause"}} {after 300} ;# for a commit
        if {$status == 1 && !$::unit::inTest} {
            ::unit::record between "" "$method [lrange $args 0 2]: $value"
            return ""
        }
        return -code $status $value
    }
}

proc unit::run {} {
    replaceCommands
    set ::test_server_fd none
    set ::curfile "tests/unit/$::unit::name.tcl"
    set file [open $::curfile]
    set code [read $file]
    close $file
    uplevel #0 [list ::unit::steps $code]
    record end
    exit 0
}

set skipped [lassign $argv port unit::name results]
set unit::hasUsers [expr {$unit::name in {acl acl-v2 auth}}]
set unit::results [open $results w]
fconfigure $unit::results -encoding utf-8
set argv [list --host 127.0.0.1 --port $port --ignore-digest --durable \
    --tags "-needs:debug -needs:repl" --client 0]
foreach name $skipped {lappend argv --skiptest $name}
set argc [llength $argv]

# The suite ends its set-up with test_client_main, which would ask a test server for work.
rename proc unit::definition
unit::definition proc {name parameters body} {
    if {$name eq "test_client_main"} {set body {::unit::run}}
    uplevel 1 [list ::unit::definition $name $parameters $body]
}
source tests/test_helper.tcl
