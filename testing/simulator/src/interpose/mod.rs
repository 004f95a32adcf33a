//! The functions of the C library that the simulator replaces. The linker prefers them to those of the shared library.
//!
//! Each function has the contract of its manual page, and its callers keep that contract. All uses of pointers here rely on it.
//! Variadic functions are declared with fixed arguments, which Linux passes in the same way on x86-64 and arm64.

/// Defines a function of the C library. Its body runs only in a simulation, and can call the library's version as `$real`.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $kind:ty),*) -> $result:ty = |$real:ident| $body:block)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $kind),*) -> $result {
            use std::ffi::c_void;
            use std::sync::atomic::AtomicPtr;

            static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
            let address = super::find_in_library(&ADDRESS, concat!(stringify!($name), "\0"));
            // SAFETY: The library's function has the same signature, and the caller keeps its contract.
            unsafe {
                let $real = std::mem::transmute::<*mut c_void, unsafe extern "C" fn($($kind),*) -> $result>(address);
                if !crate::is_active() {
                    return $real($($argument),*);
                }
                $body
            }
        }
    )*};
}

mod descriptors;
mod files;
mod process;
mod sockets;
mod threads;

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicPtr, Ordering};

pub use files::close_files_of;
pub use process::{confine_process, open_temporary_directory};

use crate::descriptors::Descriptor;
use crate::world;

/// The cache has no lock, because a lock would call the functions that are being looked up.
fn find_in_library(cache: &AtomicPtr<c_void>, name_with_nul: &str) -> *mut c_void {
    if cache.load(Ordering::Relaxed).is_null() {
        // SAFETY: The name ends with a zero byte.
        let address = unsafe { libc::dlsym(libc::RTLD_NEXT, name_with_nul.as_ptr().cast()) };
        assert!(!address.is_null(), "the C library lacks {name_with_nul}");
        cache.store(address, Ordering::Relaxed);
    }
    cache.load(Ordering::Relaxed)
}

/// Sets `errno`, and returns -1.
fn fail<T: From<i8>>(error: c_int) -> T {
    // SAFETY: The location is valid for the life of the thread.
    unsafe { *libc::__errno_location() = error };
    T::from(-1)
}

fn look_up(descriptor: c_int) -> Option<Descriptor> {
    world::with(|world| world.descriptors.open.get(&descriptor).cloned())
}

/// Notes what a new real descriptor stands for, and returns it.
fn adopt(descriptor: c_int, meaning: Descriptor) -> c_int {
    assert!(descriptor >= 0, "the simulation needs more open files; raise ulimit -n");
    world::with(|world| world.descriptors.open.insert(descriptor, meaning));
    descriptor
}
