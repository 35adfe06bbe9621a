//! Runs code with the bit instructions that the processor has.
//!
//! Processors of the last ten years count the set bits of a word, and find the lowest one, in one instruction. The
//! default compilation target does not assume these instructions and needs many others instead.

#![cfg_attr(
    target_arch = "x86_64",
    expect(unsafe_code, reason = "a function for newer processors is called only on such a processor")
)]

/// Calls a function that is compiled twice. All of it has to be inlined.
#[inline(never)]
pub(super) fn natively<T>(run: impl FnOnce() -> T) -> T {
    #[cfg(target_arch = "x86_64")]
    if std::is_x86_feature_detected!("popcnt")
        && std::is_x86_feature_detected!("bmi1")
        && std::is_x86_feature_detected!("bmi2")
    {
        // SAFETY: the processor has these instructions.
        return unsafe { with_bit_instructions(run) };
    }
    run()
}

#[cfg(target_arch = "x86_64")]
#[target_feature(enable = "popcnt,bmi1,bmi2")]
fn with_bit_instructions<T>(run: impl FnOnce() -> T) -> T {
    run()
}
