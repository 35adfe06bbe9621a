//! Asks the operating system how much memory is available.
//!
//! The crate `sysinfo` would link Apple's frameworks, which a build for macOS on Linux does not have.

pub(super) use os::available_bytes;

#[cfg(not(any(target_os = "macos", windows)))]
mod os {
    pub(in crate::limits) fn available_bytes() -> Option<u64> {
        available(&std::fs::read_to_string("/proc/meminfo").ok()?)
    }

    /// The value of `MemAvailable` in the text of `/proc/meminfo`, in bytes.
    fn available(meminfo: &str) -> Option<u64> {
        let line = meminfo.lines().find_map(|line| line.strip_prefix("MemAvailable:"))?;
        let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
        kib.checked_mul(1024)
    }

    #[test]
    fn meminfo_is_read() {
        assert_eq!(available("MemTotal: 9 kB\nMemAvailable:    1024 kB\n"), Some(1 << 20));
        assert_eq!(available(""), None);
    }
}

#[cfg(target_os = "macos")]
#[expect(unsafe_code, reason = "the standard library has no `sysctl`")]
mod os {
    use std::ffi::CStr;
    use std::ptr::null_mut;

    pub(in crate::limits) fn available_bytes() -> Option<u64> {
        let percent = sysctl(c"kern.memorystatus_level").filter(|percent| (1..=100).contains(percent));
        Some(sysctl(c"hw.memsize")? / 100 * percent.unwrap_or(100))
    }

    /// A number of the kernel, of 32 or 64 bits.
    fn sysctl(name: &CStr) -> Option<u64> {
        let mut bytes = [0_u8; 8];
        let mut length = bytes.len();
        // SAFETY: the name ends with NUL, and the call writes at most `length` bytes.
        let status = unsafe {
            libc::sysctlbyname(name.as_ptr(), bytes.as_mut_ptr().cast(), &raw mut length, null_mut(), 0)
        };
        (status == 0).then_some(u64::from_le_bytes(bytes))
    }
}

#[cfg(windows)]
#[expect(unsafe_code, reason = "the standard library has no `GlobalMemoryStatusEx`")]
mod os {
    use windows_sys::Win32::System::SystemInformation::{GlobalMemoryStatusEx, MEMORYSTATUSEX};

    pub(in crate::limits) fn available_bytes() -> Option<u64> {
        let mut status =
            MEMORYSTATUSEX { dwLength: size_of::<MEMORYSTATUSEX>() as u32, ..Default::default() };
        // SAFETY: the structure can be written, and states its own size.
        let is_known = unsafe { GlobalMemoryStatusEx(&raw mut status) } != 0;
        // Windows refuses to allocate beyond its commit limit, even while physical memory is free.
        is_known.then_some(status.ullAvailPhys.min(status.ullAvailPageFile))
    }
}
