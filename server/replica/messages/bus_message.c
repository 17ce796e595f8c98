/* bus_message.c: see bus_message.h. */
#include "bus_message.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool bus_message_refuse(struct bus_message *refused, enum bus_refusal code, const char *format, ...)
{
    memset(refused, 0, sizeof *refused);
    refused->type = BUS_MESSAGE_REFUSED;
    refused->refused.code = code;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(refused->refused.reason, sizeof refused->refused.reason, format, arguments);
    va_end(arguments);
    return false;
}
