using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Distinguishes a missing permission from other failures of a system call.</summary>
internal static class AccessErrors
{
    private const int NotPermitted = 1; // EPERM
    private const int Denied = 13; // EACCES

    /// <summary>Whether this thread's last call failed for lack of a permission. Valid right after a read by
    /// <see cref="KernelFolder"/> or <see cref="HostFiles"/> has failed.</summary>
    public static bool WasDenied => Marshal.GetLastPInvokeError() is NotPermitted or Denied;
}
