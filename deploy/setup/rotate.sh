# rotate.sh: new keys for a cluster that runs.

rotation_lines() { :; }
need_no_rotation() { :; }
rotate() { usage; }
