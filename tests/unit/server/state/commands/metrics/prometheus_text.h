/* prometheus_text.h: a page of metrics, read as strictly as Prometheus' text format 0.0.4 and its conventions
 * allow. What breaks a rule fails the test, with the line. */
#ifndef PROMETHEUS_TEXT_H
#define PROMETHEUS_TEXT_H

/* Names, labels, escapes, numbers, HELP and TYPE, units at the end of names, complete histograms, and no
 * series twice. Returns how many series there are. */
int prometheus_check(const char *text);
/* The value of a series, written as it stands there: kvd_errors_total{code="ERR"}. Fails if it is missing. */
double prometheus_value(const char *text, const char *series);

#endif
