/* What the headers of this release declared: another declaration does not compile, a missing function does not link. */
#include <Location.h>
#include <rum.h>
#include <rum_c_version.h>

/* Before they are declared again, so that the headers must have them. */
void *volatile functions[] = {
    location_to_string, location_to_string_b, location_print, location_compare, rum_init, rum_end, rum_alloc,
    rum_aligned_alloc, rum_memalign, rum_calloc, rum_realloc, rum_free, rum_usable_size, rum_alloc_location,
    rum_alloc_hash, rum_alloc_hash_location, rum_alloc_segment, rum_alloc_segment_on, rum_free_hash,
    rum_free_location_hash, rum_key, rum_get, rum_open, rum_close, rum_prefetch, rum_pin, rum_unpin, rum_discard,
    rum_flush, rum_flush_cache, rum_dir_open, rum_dir_close, rum_dir_delete, rum_dir_list, rum_file_open,
    rum_file_close, rum_file_delete, rum_file_read, rum_file_write, rum_file_read_async, rum_file_write_async,
    rum_file_length, rum_file_flush, rum_file_set_length, rum_file_discard, rum_stats, rum_stats_json, rum_last_error,
    rum_last_error_code, rum_error_name, rum_c_init, rum_c_alloc, rum_c_alloc_location, rum_c_alloc_hash,
    rum_c_alloc_hash_location, rum_c_calloc, rum_c_realloc, rum_c_free, rum_c_stats, rum_c_get, rum_c_end,
};

const char *location_to_string(Location);
char *location_to_string_b(Location, char *);
void location_print(Location);
int location_compare(Location, Location);
int rum_init(const char *);
int rum_end(void);
void *rum_alloc(size_t);
void *rum_aligned_alloc(size_t, size_t);
void *rum_memalign(size_t, size_t);
void *rum_calloc(size_t, size_t);
void *rum_realloc(void *, size_t);
int rum_free(void *);
size_t rum_usable_size(const void *);
void *rum_alloc_location(size_t, Location);
void *rum_alloc_hash(size_t, HASH_TYPE);
void *rum_alloc_hash_location(size_t, HASH_TYPE, Location);
void *rum_alloc_segment(size_t, const HASH_TYPE *, const Location *, unsigned int);
void *rum_alloc_segment_on(size_t, const HASH_TYPE *, const Location *, unsigned int, unsigned int);
int rum_free_hash(void *, HASH_TYPE);
int rum_free_location_hash(Location, HASH_TYPE);
HASH_TYPE rum_key(const char *);
void *rum_get(HASH_TYPE, Location);
void *rum_open(const char *, int, size_t *);
int rum_close(void *);
int rum_prefetch(const void *, size_t);
int rum_pin(const void *, size_t);
int rum_unpin(const void *, size_t);
int rum_discard(void *, size_t);
int rum_flush(const void *, size_t);
int rum_flush_cache(void);
rum_dir *rum_dir_open(const char *, int, unsigned int, double);
int rum_dir_close(rum_dir *);
int rum_dir_delete(const char *);
int rum_dir_list(rum_dir *, const char *, int (*) (void *, const char *, uint64_t), void *);
rum_file *rum_file_open(rum_dir *, const char *, int);
int rum_file_close(rum_file *);
int rum_file_delete(rum_dir *, const char *);
int64_t rum_file_read(rum_file *, uint64_t, void *, size_t);
int64_t rum_file_write(rum_file *, uint64_t, const void *, size_t);
void rum_file_read_async(rum_file *, uint64_t, void *, size_t, rum_file_done *, void *);
void rum_file_write_async(rum_file *, uint64_t, const void *, size_t, rum_file_done *, void *);
int64_t rum_file_length(rum_file *);
int rum_file_flush(rum_file *);
int rum_file_set_length(rum_file *, uint64_t);
int rum_file_discard(rum_file *, uint64_t, uint64_t);
void rum_stats(void);
size_t rum_stats_json(char *, size_t);
const char *rum_last_error(void);
int rum_last_error_code(void);
const char *rum_error_name(int);
int rum_c_init(const char *);
void *rum_c_alloc(size_t);
void *rum_c_alloc_location(size_t, Location);
void *rum_c_alloc_hash(size_t, HASH_TYPE);
void *rum_c_alloc_hash_location(size_t, HASH_TYPE, Location);
void *rum_c_calloc(size_t, size_t);
void *rum_c_realloc(void *, size_t);
int rum_c_free(void *);
void rum_c_stats(void);
void *rum_c_get(HASH_TYPE, Location);
int rum_c_end(void);

int main(void) { return 0; }
