// The hits and scores of the analyzers for addresses, and for languages of Asia.
UNWIND ["The dog's 2 B2B toys", "A dog and a naïve cat"] AS text CREATE (:Stop {text: text})
CREATE FULLTEXT INDEX stop_words FOR (n:Stop) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'stop'}}
UNWIND ["The\u00a0dog runs, fast", "the dog"] AS text CREATE (:UnicodeWhitespace {text: text})
CREATE FULLTEXT INDEX unicode_whitespace_words FOR (n:UnicodeWhitespace) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'unicode_whitespace'}}
UNWIND ["The U.S.A. and AT&T sell O'Reilly's XY-100 at www.example.com.", "Write to ada@example.com in the USA", "A well-known example"] AS text CREATE (:Classic {text: text})
CREATE FULLTEXT INDEX classic_words FOR (n:Classic) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'classic'}}
UNWIND ["Write to Ada.L@example.org or see example.org", "Ada reads https://example.org/a?b=1 and the news", "Ask bob@example.org."] AS text CREATE (:Email {text: text})
CREATE FULLTEXT INDEX email_words FOR (n:Email) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'email'}}
UNWIND ["See www.example.org/docs today", "An example"] AS text CREATE (:Url {text: text})
CREATE FULLTEXT INDEX url_words FOR (n:Url) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'url'}}
UNWIND ["See ada@example.org today", "An example"] AS text CREATE (:UrlOrEmail {text: text})
CREATE FULLTEXT INDEX url_or_email_words FOR (n:UrlOrEmail) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'url_or_email'}}
UNWIND ["ذهب الطالبان إلى المكتبة لقراءة الكتب في عام ٢٠٢٤", "وَالْمُعَلِّمُونَ يشرحون الدروس للطالبات", "آثار المدينة القديمة"] AS text CREATE (:Arabic {text: text})
CREATE FULLTEXT INDEX arabic_words FOR (n:Arabic) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'arabic'}}
UNWIND ["دانشجویان کتاب‌های تازه را از کتابخانهٔ دانشگاه می‌خوانند", "اين كتاب در سال ۱۴۰۲ چاپ شد"] AS text CREATE (:Persian {text: text})
CREATE FULLTEXT INDEX persian_words FOR (n:Persian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'persian'}}
UNWIND ["लड़कियाँ और लड़के पुस्तकालय में हिन्दी की किताबें पढ़ते हैं", "भारतीय नदियों का पानी २०२४ में खेतों तक जाएगा", "यह किताब नई है"] AS text CREATE (:Hindi {text: text})
CREATE FULLTEXT INDEX hindi_words FOR (n:Hindi) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'hindi'}}
UNWIND ["Para pelajar sedang membaca bukunya di perpustakaan", "Pemerintah membangun jalan dan menjaga kebersihan", "Buku itu dibaca"] AS text CREATE (:Indonesian {text: text})
CREATE FULLTEXT INDEX indonesian_words FOR (n:Indonesian) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'indonesian'}}
UNWIND ["นักเรียนอ่านหนังสือที่โรงเรียน", "แมวกินปลาในบ้าน ๒๕๖๗ Bangkok", "ครูซื้อหนังสือ"] AS text CREATE (:Thai {text: text})
CREATE FULLTEXT INDEX thai_words FOR (n:Thai) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'thai'}}
CALL db.awaitIndexes()
UNWIND ["dog", "the", "b", "2", "naï*"] AS word CALL db.index.fulltext.queryNodes('stop_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["The", "dog", "runs,", "runs"] AS word CALL db.index.fulltext.queryNodes('unicode_whitespace_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["usa", "AT&T", "o'reilly", "XY-100", "xy", "www.example.com", "ada@example.com", "example", "known"] AS word CALL db.index.fulltext.queryNodes('classic_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["ada.l@example.org", "ada", "example.org", "\"https://example.org/a?b=1\"", "bob@example.org", "bob@example.org.", "*@example.org", "the"] AS word CALL db.index.fulltext.queryNodes('email_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["\"www.example.org/docs\"", "example"] AS word CALL db.index.fulltext.queryNodes('url_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["ada@example.org", "example"] AS word CALL db.index.fulltext.queryNodes('url_or_email_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["طالب", "معلم", "2024", "في", "اثار", "مدينه", "أثا*", "\"الكتب في عام\""] AS word CALL db.index.fulltext.queryNodes('arabic_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["کتاب", "کتابخانه", "1402", "از", "کتا*", "دانشجو"] AS word CALL db.index.fulltext.queryNodes('persian_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["लड़का", "हिंदी", "किताबों", "नदी", "2024", "और", "पुस्त*"] AS word CALL db.index.fulltext.queryNodes('hindi_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["belajar", "bacaan", "buku", "pembangunan", "bersih", "dan"] AS word CALL db.index.fulltext.queryNodes('indonesian_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
UNWIND ["หนังสือ", "ปลา", "ที่", "2567", "bangkok", "\"กินปลา\"", "อ่านหนังสือ"] AS word CALL db.index.fulltext.queryNodes('thai_words', word) YIELD node, score RETURN word, node.text AS text, round(score, 4) AS score
SHOW FULLTEXT INDEXES YIELD name, options RETURN name, options.indexConfig.`fulltext.analyzer` AS analyzer
CALL db.index.fulltext.listAvailableAnalyzers() YIELD analyzer, stopwords WHERE analyzer IN ["stop", "unicode_whitespace", "classic", "email", "url", "url_or_email", "arabic", "persian", "hindi", "indonesian", "thai"] RETURN analyzer, size(stopwords) AS count, apoc.util.md5(apoc.coll.sort(stopwords)) AS digest
