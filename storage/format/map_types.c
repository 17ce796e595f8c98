/* map_types.c: see map_types.h. */
#include "map_types.h"

#define SHAPE(name, number, shape) [number] = (shape),
static const enum map_shape SHAPES[MAP_VALUE_TYPES_END] = {MAP_TYPES(SHAPE)};

enum map_shape map_type_shape(unsigned number)
{
    return number < MAP_VALUE_TYPES_END ? SHAPES[number] : MAP_NO_SHAPE;
}
