using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.OperatingSystem.Logging;

public sealed class JsonTypesTests
{
    private const int MethodSpecTable = 0x2b;

    /// <summary>Generic methods that write their type argument as JSON, or read it.</summary>
    private static readonly HashSet<string> Converting =
    [
        "Answer", "GetAsync", "GetPageAsync", "JsonAsync", "PostAsync", "Read", "ToBytes", "TypeOf",
        "Write",
    ];

    [Fact]
    public void Every_type_that_is_written_or_read_is_listed()
    {
        var types = CalledMethods()
            .Where(method => Converting.Contains(method.Name) && method.Module == typeof(JsonTypes).Module)
            .Select(method => method.GetGenericArguments()[0])
            .Where(type => !type.ContainsGenericParameters)
            .Distinct()
            .ToList();

        var missing = types.Where(type => !JsonText.Answers.TryGetTypeInfo(type, out _));

        Assert.NotEmpty(types);
        Assert.Empty(missing);
    }

    /// <summary>How a component is has no type that the compiler sees: its name says what it is.</summary>
    [Fact]
    public void Every_status_is_listed()
    {
        var statuses = typeof(JsonTypes).Assembly.GetTypes()
            .Where(type => type.Name.EndsWith("Status", StringComparison.Ordinal) && !type.IsEnum && !type.IsInterface)
            .ToList();

        var missing = statuses.Where(type => !JsonText.Answers.TryGetTypeInfo(type, out _));

        Assert.NotEmpty(statuses);
        Assert.Empty(missing);
    }

    [Fact]
    public void Every_enumeration_of_answers_is_written_as_text()
    {
        var enumerations = typeof(JsonTypes).GetProperties()
            .Select(property => property.PropertyType)
            .Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(JsonTypeInfo<>))
            .Select(type => type.GetGenericArguments()[0])
            .Where(type => type.IsEnum)
            .ToList();

        var numbers = enumerations.Where(type => !JsonText.Answers.Converters.Any(one => one.CanConvert(type)));

        Assert.NotEmpty(enumerations);
        Assert.Empty(numbers);
    }

    /// <summary>The generic methods that the program calls, with their type arguments.</summary>
    private static IEnumerable<MethodInfo> CalledMethods()
    {
        for (var row = 1; ; row++)
        {
            MethodBase? method;
            try
            {
                method = typeof(JsonTypes).Module.ResolveMethod((MethodSpecTable << 24) + row);
            }
            catch (ArgumentOutOfRangeException)
            {
                yield break; // the end of the table
            }
            catch (ArgumentException)
            {
                continue; // its type arguments are those of the caller
            }

            if (method is MethodInfo found) yield return found;
        }
    }
}
