-- Release the lock of a job, whether its key says that the job is running or done.

--#include parts/use_stored_form.lua
--#include release.lua
