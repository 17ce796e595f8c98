/* sim_flips.c: see sim_flips.h. */
#include "sim_flips.h"

#include "sim.h"

#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

struct sim_flip_place {
    int file;
    off_t offset;
    struct sim_flip back; /* what was done there */
};

struct sim_flip sim_flip_of_text(const char *text)
{
    struct sim_flip flip = {.size = strlen(text)};
    assert(flip.size > 2 && flip.size <= SIM_FLIP_BYTES_MAX);
    memcpy(flip.sound, text, flip.size);
    memcpy(flip.damaged, text, flip.size);
    flip.damaged[2] ^= 2;
    return flip;
}

static size_t replace_in_file(int file, const struct sim_flip *flip, struct sim_flip_places *places)
{
    struct stat status;
    size_t count = 0;
    if (fstat(file, &status) != 0 || status.st_size == 0) {
        return 0;
    }
    uint8_t *bytes = mmap(NULL, (size_t)status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    assert(bytes != MAP_FAILED);
    const uint8_t *end = bytes + status.st_size;
    for (uint8_t *at = bytes; (at = memmem(at, (size_t)(end - at), flip->sound, flip->size)) != NULL;
         at += flip->size) {
        memcpy(at, flip->damaged, flip->size);
        count++;
        if (places != NULL) {
            places->list = sim_grow(places->list, places->count, &places->capacity, sizeof *places->list);
            places->list[places->count++] = (struct sim_flip_place){dup(file), at - bytes, *flip};
        }
    }
    (void)munmap(bytes, (size_t)status.st_size);
    return count;
}

/* To close lock.mdb would end LMDB's locks on it. */
static size_t replace(const struct sim_flip *flip, const char *folder, struct sim_flip_places *places)
{
    DIR *files = opendir(folder);
    size_t count = 0;
    if (files == NULL) {
        return 0;
    }
    for (const struct dirent *entry = readdir(files); entry != NULL; entry = readdir(files)) {
        if (entry->d_type != DT_REG || strcmp(entry->d_name, "lock.mdb") == 0) {
            continue;
        }
        const int file = openat(dirfd(files), entry->d_name, O_RDWR | O_CLOEXEC);
        assert(file >= 0);
        count += replace_in_file(file, flip, places);
        (void)close(file);
    }
    (void)closedir(files);
    return count;
}

static struct sim_flip reverse(const struct sim_flip *flip)
{
    struct sim_flip back = {.size = flip->size};
    memcpy(back.sound, flip->damaged, flip->size);
    memcpy(back.damaged, flip->sound, flip->size);
    return back;
}

size_t sim_flip_make(const struct sim_flip *flip, const char *folder)
{
    return replace(flip, folder, NULL);
}

size_t sim_flip_undo(const struct sim_flip *flip, const char *folder)
{
    const struct sim_flip back = reverse(flip);
    return replace(&back, folder, NULL);
}

void sim_flip_hide(const struct sim_flip *flip, const char *folder, struct sim_flip_places *places)
{
    const struct sim_flip back = reverse(flip);
    (void)replace(&back, folder, places);
}

void sim_flip_show(struct sim_flip_places *places)
{
    for (size_t i = 0; i < places->count; i++) {
        const struct sim_flip_place *place = &places->list[i];
        const ssize_t written = pwrite(place->file, place->back.sound, place->back.size, place->offset);
        assert(written == (ssize_t)place->back.size);
        (void)close(place->file);
    }
    free(places->list);
    *places = (struct sim_flip_places){0};
}
