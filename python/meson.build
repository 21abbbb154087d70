# Tests of the Python package, each file on servers of its own.

python_tests = {
	'test_threads': '24000',
	'test_asyncio': '24020',
	'test_multiprocessing': '24300',
	'test_layout': '24120',
	'test_callbacks': '24140',
	'test_sharing': '24160',
	'test_blocks': '24170',
	'test_generators': '24190',
	'test_decorator': '24150',
	'test_notifications': '24180',
	'test_notifications_asyncio': '24200',
	'test_trio': '24220',
	'test_options': '24240',
	'test_wrong_options': '24260',
	'test_waits': '24280',
	'test_fork': '24320',
	'test_late_children': '24330',
	'test_drain': '24660',
	'test_set_nodes': '24680',
	'test_exit': '24340',
	'test_handover': '24040',
	'test_lost': '24050',
	'test_expiry': '24030',
	'test_once': '24070',
	'test_leader': '24090',
	'test_leaks': '24360',
	'test_gevent_eventlet': '24380',
	'test_gevent_eventlet_exit': '24600',
	'test_outage': '24620',
	'test_types': '24640',
	'test_reference': '24580',
	'test_loading': '24290',
	'test_testing_page': '24130',
	'released/test_redlock': '24060',
	'released/test_package': '24080',
}

if have_tls and find_program('openssl', required: false).found()
	python_tests += {'test_tls': '24270', 'test_tls_fork': '24350'}
endif

# The same package in the frameworks that the system has: port, test, the modules that it needs.
framework_tests = {
	'gunicorn, sync': ['24400', 'test_gunicorn.Sync', 'gunicorn'],
	'gunicorn, gthread': ['24420', 'test_gunicorn.Gthread', 'gunicorn'],
	'gunicorn, gevent': ['24440', 'test_gunicorn.Gevent', 'gunicorn', 'gevent'],
	'gunicorn, eventlet': ['24460', 'test_gunicorn.Eventlet', 'gunicorn', 'eventlet'],
	'gunicorn, as a service': ['24430', 'test_service_recipe', 'gunicorn'],
	'uwsgi': ['24410', 'test_uwsgi'],
	'celery, prefork': ['24480', 'test_celery.Prefork', 'celery', 'redis'],
	'celery, gevent': ['24500', 'test_celery.Gevent', 'celery', 'redis', 'gevent'],
	'celery, eventlet': ['24520', 'test_celery.Eventlet', 'celery', 'redis', 'eventlet'],
	'greenlets': ['24560', 'test_greenlets', 'gevent'],
	'fastapi': ['24570', 'test_fastapi', 'fastapi'],
	'starlette': ['24590', 'test_starlette', 'starlette'],
	'django': ['24540', 'test_django', 'django', 'gunicorn'],
	'django, middleware': ['24550', 'test_django_middleware', 'django'],
}

if have_cli and have_server
	foreach name, port : python_tests
		test(
			'python ' + name,
			find_program('tests/run.sh'),
			args: [meson.project_build_root(), port, name + '.py'],
			depends: redlock_tool,
			suite: 'python',
			timeout: 90,
		)
	endforeach
	test(
		'python pip',
		find_program('tests/test_pip.sh'),
		args: [meson.project_build_root(), '24100'],
		depends: redlock_tool,
		suite: 'python',
		timeout: 60,
	)
	foreach name, words : framework_tests
		test(
			'python ' + name,
			find_program('tests/frameworks/run.sh'),
			args: [meson.project_build_root()] + words,
			depends: redlock_tool,
			suite: 'python',
			timeout: 90,
		)
	endforeach
endif
