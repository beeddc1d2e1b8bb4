using System.Runtime.InteropServices;

namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Looks up the groups of a user through the C library, so that LDAP and SSSD count too.</summary>
internal static unsafe partial class UserGroups
{
    private const int ErrorBufferTooSmall = 34;

    // A group's entry has the names of all its members.
    private const int BufferBytesMin = 4 << 10, BufferBytesMax = 4 << 20;

    /// <summary>The kernel's limit on the groups of a process.</summary>
    private const int GroupsMax = 65536;

    /// <summary>Whether one of the groups is the user's primary group, or lists the user. The call can wait for a
    /// directory server.</summary>
    /// <returns>False also if the user is unknown, or a lookup fails.</returns>
    public static bool IsInAny(uint user, IEnumerable<string> groups)
    {
        var own = ListGroups(user);
        return own.Length > 0 && groups.Select(FindGroup).Any(group => group is not null && own.Contains(group.Value));
    }

    private static uint[] ListGroups(uint user)
    {
        for (var size = BufferBytesMin; size <= BufferBytesMax; size *= 4)
        {
            fixed (byte* buffer = new byte[size])
            {
                var error = GetUser(user, out var entry, buffer, (nuint)size, out var found);
                if (error != ErrorBufferTooSmall) return found == 0 ? [] : ListGroups(entry);
            }
        }

        return [];
    }

    private static uint[] ListGroups(UserEntry user)
    {
        for (var room = 64; room <= GroupsMax; room *= 4)
        {
            var groups = new uint[room];
            var count = room;
            if (GetGroupList(user.Name, user.Group, groups, ref count) >= 0) return groups[..count];
        }

        return [];
    }

    private static uint? FindGroup(string name)
    {
        for (var size = BufferBytesMin; size <= BufferBytesMax; size *= 4)
        {
            fixed (byte* buffer = new byte[size])
            {
                var error = GetGroup(name, out var entry, buffer, (nuint)size, out var found);
                if (error != ErrorBufferTooSmall) return found == 0 ? null : entry.Id;
            }
        }

        return null;
    }

    [LibraryImport("libc", EntryPoint = "getpwuid_r")]
    private static partial int GetUser(uint user, out UserEntry entry, byte* buffer, nuint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrnam_r", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int GetGroup(string name, out GroupEntry entry, byte* buffer, nuint size, out nint found);

    [LibraryImport("libc", EntryPoint = "getgrouplist")]
    private static partial int GetGroupList(nint name, uint primaryGroup, [Out] uint[] groups, ref int count);

    /// <summary><c>struct passwd</c> of 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct UserEntry
    {
        [FieldOffset(0)] public nint Name;
        [FieldOffset(20)] public uint Group;
    }

    /// <summary><c>struct group</c> of 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 32)]
    private struct GroupEntry
    {
        [FieldOffset(16)] public uint Id;
    }
}
