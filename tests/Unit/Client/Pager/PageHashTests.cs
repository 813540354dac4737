using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;
using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed unsafe class PageHashTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_has_the_bytes_and_the_hash_of_its_page(bool aes)
    {
        PageHash hash = new(42, aes);
        byte[] page = new byte[Layout.PageSize],
            copy = new byte[Layout.PageSize + 1];
        new Random(1).NextBytes(page);
        fixed (
            byte* from = page,
                to = copy
        )
            Assert.Equal(hash.Of(from), hash.Copy(to, from));
        Assert.Equal([.. page, 0], copy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Every_single_bit_changes_half_of_the_hash(bool aes)
    {
        PageHash hash = new(42, aes);
        byte[] page = new byte[Layout.PageSize];
        new Random(1).NextBytes(page);
        fixed (byte* p = page)
        {
            ulong before = hash.Of(p);
            long changed = 0;
            int tries = 0;
            for (int bit = 0; bit < Layout.PageSize * 8; bit += 7, tries++)
            {
                p[bit / 8] ^= (byte)(1 << (bit % 8));
                ulong after = hash.Of(p);
                p[bit / 8] ^= (byte)(1 << (bit % 8));
                Assert.NotEqual(before, after);
                changed += BitOperations.PopCount(before ^ after);
            }

            Assert.InRange(changed / (double)tries, 31, 33);
            Assert.Equal(before, hash.Of(p));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pages_that_differ_in_two_small_counters_never_share_a_hash(bool aes)
    {
        PageHash hash = new(42, aes);
        byte[] page = new byte[Layout.PageSize];
        HashSet<ulong> seen = [];
        fixed (byte* p = page)
        {
            // The second counter lies one lane stride behind the first, where a weak lane could undo the change.
            for (int a = 0; a < 256; a++)
            for (int b = 0; b < 256; b++)
            {
                p[64] = (byte)a;
                p[64 + 128] = (byte)b;
                Assert.True(seen.Add(hash.Of(p)), $"{a}, {b}");
            }
        }
    }

    // The bound on collisions is proved for the definition.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_hash_equals_its_definition(bool carryless)
    {
        ulong[] key = new ulong[PageHash.KeyWords],
            page = new ulong[Layout.PageSize / sizeof(ulong)];
        for (int seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            random.NextBytes(MemoryMarshal.AsBytes(key.AsSpan()));
            random.NextBytes(MemoryMarshal.AsBytes(page.AsSpan()));
            (ulong clnh, UInt128 nh) = (0, 0);
            for (int i = 0; i < page.Length; i += 2)
            {
                clnh ^= FieldProduct(page[i] ^ key[i], page[i + 1] ^ key[i + 1]);
                nh += (UInt128)(page[i] + key[i]) * (page[i + 1] + key[i + 1]);
            }

            ulong shortened = FieldProduct((ulong)nh ^ key[^2], (ulong)(nh >> 64) ^ key[^1]);
            fixed (ulong* p = page)
                Assert.Equal(
                    carryless && Pclmulqdq.IsSupported ? clnh : shortened,
                    new PageHash(key, carryless).Of((byte*)p)
                );
        }

        static ulong FieldProduct(ulong x, ulong y)
        {
            UInt128 product = 0;
            for (int bit = 0; bit < 64; bit++)
                product ^= (UInt128)((y >> bit & 1) * x) << bit;
            for (int bit = 63; bit >= 0; bit--)
                product ^= (product >> (64 + bit)) * new UInt128(1, 27) << bit;
            return (ulong)product;
        }
    }

    [Fact]
    public void The_key_matters()
    {
        byte[] page = new byte[Layout.PageSize];
        fixed (byte* p = page)
        {
            Assert.NotEqual(PageHash.CreateRandom().Of(p), PageHash.CreateRandom().Of(p));
            Assert.NotEqual(new PageHash(1).Of(p), new PageHash(2).Of(p));
            Assert.NotEqual(new PageHash(1, false).Of(p), new PageHash(2, false).Of(p));
        }
    }
}
