-- Release the locks of a job, whether their keys say that the job is running or done.

--#include parts/use_stored_form.lua
--#include release_all.lua
