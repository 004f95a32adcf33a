// Classes contain only ASCII characters unless the flag U is set.
:params {"characters": ["a", "Z", "5", "_", "\u00e9", "\u00c9", "\u0663", " ", "\t", "\u000b", "\n", "\r", "\u0085", "\u00a0", "\u2028", "$", "-", "!", "\u00ab", "\ud83d\ude00"]}
RETURN [c IN $characters WHERE c =~ '\\w'] AS matching
RETURN [c IN $characters WHERE c =~ '\\W'] AS matching
RETURN [c IN $characters WHERE c =~ '\\d'] AS matching
RETURN [c IN $characters WHERE c =~ '\\D'] AS matching
RETURN [c IN $characters WHERE c =~ '\\s'] AS matching
RETURN [c IN $characters WHERE c =~ '\\S'] AS matching
RETURN [c IN $characters WHERE c =~ '\\h'] AS matching
RETURN [c IN $characters WHERE c =~ '\\H'] AS matching
RETURN [c IN $characters WHERE c =~ '\\v'] AS matching
RETURN [c IN $characters WHERE c =~ '\\V'] AS matching
RETURN [c IN $characters WHERE c =~ '\\R'] AS matching
RETURN [c IN $characters WHERE c =~ '.'] AS matching
RETURN [c IN $characters WHERE c =~ '(?s).'] AS matching
RETURN [c IN $characters WHERE c =~ '(?d).'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\w'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\d'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\s'] AS matching
RETURN [c IN $characters WHERE c =~ '[^\\w\\s]'] AS matching
RETURN [c IN $characters WHERE c =~ '[\\W\\d]'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Lower}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Lower}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Upper}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Upper}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{ASCII}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{ASCII}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Alpha}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Alpha}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Digit}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Digit}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Alnum}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Alnum}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Punct}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Punct}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Graph}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Graph}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Print}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Print}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Blank}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Blank}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Cntrl}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Cntrl}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{XDigit}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{XDigit}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Space}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?U)\\p{Space}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\P{Alpha}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\pL'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Lu}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsLu}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsAlphabetic}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsAlpha}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsLatin}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{script=Arabic}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{gc=Nd}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsPunctuation}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsLetter}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsWhite_Space}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{IsControl}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{Sc}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{javaLowerCase}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{javaWhitespace}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{javaLetterOrDigit}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{L1}'] AS matching
RETURN [c IN $characters WHERE c =~ '\\p{LD}'] AS matching
// Case is ignored only for ASCII letters unless the flag u is set.
RETURN [c IN $characters WHERE c =~ '(?i)é'] AS matching
RETURN [c IN $characters WHERE c =~ '(?iu)é'] AS matching
RETURN [c IN $characters WHERE c =~ '(?iU)é'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)[a-z]'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)[^a-z]'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)[X-a]'] AS matching
RETURN [c IN $characters WHERE c =~ '(?iu)[à-ÿ]'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)\\p{Lower}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)\\p{Lu}'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)\\x41'] AS matching
RETURN [c IN $characters WHERE c =~ '(?i)\\QA\\E'] AS matching
// Brackets
RETURN [c IN $characters WHERE c =~ '[\\w-.]'] AS matching
RETURN [c IN $characters WHERE c =~ '[a-]'] AS matching
RETURN [c IN $characters WHERE c =~ '[-a]'] AS matching
RETURN [c IN $characters WHERE c =~ '[!-$]'] AS matching
RETURN [c IN $characters WHERE c =~ '[\\d-a]'] AS matching
RETURN [c IN $characters WHERE c =~ '[]a]'] AS matching
RETURN [c IN $characters WHERE c =~ '[^]a]'] AS matching
RETURN [c IN $characters WHERE c =~ '[a[0-9]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[^a[0-9]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[\\w&&[^a]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[a-z&&[a-c]&&[^b]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[&&a]'] AS matching
RETURN [c IN $characters WHERE c =~ '[a&b]'] AS matching
RETURN [c IN $characters WHERE c =~ '[[:alpha:]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[\\Q$-\\E]'] AS matching
RETURN [c IN $characters WHERE c =~ '[a-[Z]]'] AS matching
RETURN [c IN $characters WHERE c =~ '[~~!]'] AS matching
RETURN [c IN $characters WHERE c =~ '[!--]'] AS matching
RETURN [c IN $characters WHERE c =~ '(?x)[a Z]'] AS matching
RETURN [c IN $characters WHERE c =~ '[😀-😎]'] AS matching
RETURN [c IN $characters WHERE c =~ '[\\uD83D\\uDE00]'] AS matching

// Escapes, flags, anchors and quantifiers
RETURN [text IN ['a.b', 'axb'] | text =~ '\\Qa.b\\E'] AS matches
RETURN [text IN ['a.b', 'axb'] | text =~ '\\Qa.b'] AS matches
RETURN [text IN ['abb', 'abab'] | text =~ '\\Qab\\E+'] AS matches
RETURN [text IN ['\\Qx'] | text =~ '\\\\Q.'] AS matches
RETURN [text IN ['ABCD\u0009\u001b\u0007'] | text =~ '\\0101\\x42\\u0043\\x{44}\\cI\\e\\a'] AS matches
RETURN [text IN ['\'7'] | text =~ '\\0477'] AS matches
RETURN [text IN ['<a>é '] | text =~ '\\<a\\>\\é\\ '] AS matches
RETURN [text IN ['a]}'] | text =~ 'a]}'] AS matches
RETURN [text IN ['aB', 'Ab', 'C'] | text =~ 'a(?i)b|c'] AS matches
RETURN [text IN ['aBc', 'aBC'] | text =~ '(a(?i)b)c'] AS matches
RETURN [text IN ['Ab', 'AB'] | text =~ '(?i:a)b'] AS matches
RETURN [text IN ['Ab', 'AB'] | text =~ '(?i)a(?-i)b'] AS matches
RETURN [text IN ['ab', 'a b'] | text =~ '(?x) a b # c'] AS matches
RETURN [text IN ['aa'] | text =~ '(?U)a+'] AS matches
RETURN [text IN ['ab'] | text =~ '(?<name>a)b'] AS matches
RETURN [text IN ['aab', 'ab', 'aabbcc'] | text =~ 'a{2}b{1,}c{0,1}?'] AS matches
RETURN [text IN ['', 'a'] | text =~ ''] AS matches
RETURN [text IN ['', 'a'] | text =~ 'a|'] AS matches
RETURN [text IN [''] | text =~ '()'] AS matches
RETURN [text IN ['a', 'a\u000a'] | text =~ '\\Aa\\z'] AS matches
RETURN [text IN ['a', 'a\u000a'] | text =~ '\\Ga\\Z'] AS matches
RETURN [text IN ['a', 'a\u000a'] | text =~ '^a$'] AS matches
RETURN [text IN ['a', 'a\u000a', 'a\u000d\u000a', 'a '] | text =~ 'a$\\s*'] AS matches
RETURN [text IN ['a\u000a', 'b\u000ab\u000a', 'a\u000ab'] | text =~ '(?s).*a\\Z.*'] AS matches
RETURN [text IN ['a\u000ab', 'a\u000d\u000ab', 'a b'] | text =~ '(?m)a$\\s+^b'] AS matches
RETURN [text IN ['a\u000ab'] | text =~ 'a\\s^b'] AS matches
RETURN [text IN ['a b', 'ab', 'b.'] | text =~ '.*\\bb\\b.*'] AS matches
RETURN [text IN ['ab'] | text =~ 'a\\Bb'] AS matches
RETURN [text IN ['a\u000d\u000ab', 'a\u000ab', 'a\u000a\u000ab'] | text =~ 'a\\Rb'] AS matches
// Patterns that are not valid
RETURN 'a' =~ '(' AS matches
RETURN 'a' =~ ')' AS matches
RETURN 'a' =~ '[a' AS matches
RETURN 'a' =~ '[]' AS matches
RETURN 'a' =~ 'a**' AS matches
RETURN 'a' =~ '*a' AS matches
RETURN 'a' =~ 'a{' AS matches
RETURN 'a' =~ 'a{,2}' AS matches
RETURN 'a' =~ 'a{2,1}' AS matches
RETURN 'a' =~ '{a}' AS matches
RETURN 'a' =~ '[b-a]' AS matches
RETURN 'a' =~ '[a-\\d]' AS matches
RETURN 'a' =~ '\\y' AS matches
RETURN 'a' =~ '\\' AS matches
RETURN 'a' =~ '\\x4' AS matches
RETURN 'a' =~ '\\p{Unknown}' AS matches
RETURN 'a' =~ '(?z)a' AS matches
RETURN 'a' =~ '[\\b]' AS matches
// Constructs that are refused here
RETURN 'a' =~ '(?=a)a' AS matches
RETURN 'a' =~ '(a)\\1' AS matches
RETURN 'a' =~ 'a*+a' AS matches
RETURN 'a' =~ '(?>a)' AS matches
RETURN 'a' =~ '\\p{InBasicLatin}' AS matches
RETURN 'a' =~ '\\X' AS matches
RETURN 'a\nb\n' =~ '(?s)a$.*' AS matches

// Backtracking, and large repetitions
RETURN 'ab' =~ '\\p{L}{1,30}' AS matches
RETURN 'ab' =~ '.{1,1000}' AS matches
RETURN 'ab' =~ '(?U)\\w{3,500}' AS matches
RETURN ['a test', 'other'][0] =~ '^(?!.*test).*$' AS matches
RETURN 'other' =~ '^(?!.*test).*$' AS matches
RETURN 'Passw0rd' =~ '(?=.*\\d)(?=.*[A-Z]).{8,}' AS matches
RETURN 'ab' =~ '.(?<=a)b' AS matches
RETURN 'ab' =~ '.(?<!a)b' AS matches
RETURN 'abab' =~ '(ab)\\1' AS matches
RETURN 'aA' =~ '(?i)(a)\\1' AS matches
RETURN 'aa' =~ '(?<x>a)\\k<x>' AS matches
RETURN 'aa0' =~ '(a)\\10' AS matches
RETURN 'aab' =~ 'a++b' AS matches
RETURN 'aa' =~ '(?>a*?)a' AS matches
RETURN 'ab' =~ '(?=a)\\bab\\b' AS matches
RETURN 'a\n' =~ '(?=a)a$\\n' AS matches
RETURN 'aab' =~ 'a+(?<=a{1,2})b' AS matches
