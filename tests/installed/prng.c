/* Rust's standard library imports ProcessPrng from bcryptprimitives.dll, which Wine 8 lacks.
   `compiler/package` puts this substitute into its Wine prefix. It is in no package. */
#include <windows.h>
#include <ntsecapi.h>

__declspec(dllexport) BOOL WINAPI ProcessPrng(BYTE *bytes, SIZE_T length) {
  return RtlGenRandom(bytes, length);
}
